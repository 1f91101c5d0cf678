"""Uses the agent at CONSUL_HTTP_ADDR through py-consul, and prints what it sees."""
import consul

client = consul.Consul()
agent, health, kv, sessions = client.agent, client.health, client.kv, client.session

agent.service.register("python", port=80, tags=["v1"], check=consul.Check.ttl("1h"))
index, passing = health.service("python", tag="v1", passing=True)
print("passing before a report:", len(passing))
agent.check.ttl_pass("service:python", "fine")
_, passing = health.service("python", tag="v1", passing=True, index=index)
print("port:", passing[0]["Service"]["Port"])
agent.service.deregister("python")
print("services left:", len(agent.services()))

kv.put("python/key", "one")
_, pair = kv.get("python/key")
print("value:", pair["Value"].decode())
print("check-and-set:", *(kv.put("python/key", "two", cas=pair["ModifyIndex"]) for _ in range(2)))

first, second = sessions.create(ttl=60), sessions.create()
print("renewed:", sessions.renew(first)["TTL"])
locks = [kv.put("python/lock", "", acquire=session) for session in (first, second)]
kv.put("python/lock", "", release=first)
print("locks:", *locks, kv.put("python/lock", "", acquire=second))
