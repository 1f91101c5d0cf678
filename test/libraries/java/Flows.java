import com.orbitz.consul.Consul;
import com.orbitz.consul.model.agent.ImmutableRegistration;
import com.orbitz.consul.model.agent.Registration;
import com.orbitz.consul.model.session.ImmutableSession;
import com.orbitz.consul.option.ImmutablePutOptions;
import com.orbitz.consul.option.QueryOptions;

/** Uses the agent at CONSUL_HTTP_ADDR through consul-client, and prints what it sees. */
public class Flows {
  public static void main(String[] args) throws Exception {
    var client = Consul.builder().withUrl("http://" + System.getenv("CONSUL_HTTP_ADDR")).build();
    var agent = client.agentClient();
    var health = client.healthClient();
    var kv = client.keyValueClient();
    var sessions = client.sessionClient();

    var check = Registration.RegCheck.ttl(3600);
    agent.register(ImmutableRegistration.builder().id("java").name("java").port(80).addTags("v1").check(check).build());
    var passing = health.getHealthyServiceInstances("java");
    System.out.println("passing before a report: " + passing.getResponse().size());
    agent.pass("java");
    passing = health.getHealthyServiceInstances("java", QueryOptions.blockSeconds(5, passing.getIndex()).build());
    System.out.println("port: " + passing.getResponse().get(0).getService().getPort());
    agent.deregister("java");
    System.out.println("services left: " + agent.getServices().size());

    kv.putValue("java/key", "one");
    var pair = kv.getValue("java/key").get();
    System.out.println("value: " + pair.getValueAsString().get());
    var cas = ImmutablePutOptions.builder().cas(pair.getModifyIndex()).build();
    System.out.println("check-and-set: " + kv.putValue("java/key", "two", 0, cas) + " " + kv.putValue("java/key", "two", 0, cas));

    var first = sessions.createSession(ImmutableSession.builder().ttl("60s").build()).getId();
    var second = sessions.createSession(ImmutableSession.builder().build()).getId();
    System.out.println("renewed: " + sessions.renewSession(first).get().getTtl().get());
    var locks = kv.acquireLock("java/lock", first) + " " + kv.acquireLock("java/lock", second);
    kv.releaseLock("java/lock", first);
    System.out.println("locks: " + locks + " " + kv.acquireLock("java/lock", second));
    client.destroy();
  }
}
