# Build with `npm run image`. The base needs sh and Node 20.19 or later: npm run image -- --build-arg BASE=node:22-alpine
ARG BASE=node:22-slim
FROM $BASE
COPY . /opt/quorate
RUN chmod +x /opt/quorate/dist/src/main.js && ln -s /opt/quorate/dist/src/main.js /usr/local/bin/quorate && mkdir /config /data
VOLUME /data
EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8600 8600/udp
ENTRYPOINT ["/opt/quorate/src/agent/image/entrypoint.sh"]
