# Three servers: npm run image && docker compose --file src/agent/image/compose.yaml up
# Ask them with: docker compose --file src/agent/image/compose.yaml exec server1 quorate members
x-server: &server
  image: quorate
  restart: unless-stopped
  command: -server -bootstrap-expect=3 -retry-interval=2s -retry-join=server1 -retry-join=server2 -retry-join=server3

services:
  server1: {<<: *server, hostname: server1, volumes: ['server1:/data']}
  server2: {<<: *server, hostname: server2, volumes: ['server2:/data']}
  server3: {<<: *server, hostname: server3, volumes: ['server3:/data']}

volumes:
  server1:
  server2:
  server3:
