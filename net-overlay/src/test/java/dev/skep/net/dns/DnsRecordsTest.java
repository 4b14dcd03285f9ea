package dev.skep.net.dns;

import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.DRAINING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.UNAVAILABLE;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.UNREADY;
import static dev.skep.net.dns.DnsFixtures.container;
import static dev.skep.net.dns.DnsFixtures.internal;
import static dev.skep.net.dns.DnsFixtures.network;
import static dev.skep.net.dns.DnsFixtures.service;
import static dev.skep.net.dns.DnsFixtures.task;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests name resolution for several stacks. In {@code shop}, {@code web} is on the front network,
 * {@code db} is on the front and back networks, and {@code cache} is on the back network without a
 * virtual IP. {@code blog} has its own {@code db} and shares the network {@code common} with the
 * shop's {@code web}. The network {@code vault} is internal.
 */
class DnsRecordsTest {
  private static final NodeNetworks NETWORKS =
      DnsFixtures.networks(
          network(
              "shop_back",
              "10.0.2.0/24",
              service(
                  "shop_db",
                  List.of("db", "Postgres"),
                  "10.0.2.20",
                  task("shop_db.1.x", "db", "10.0.2.21", SERVING)),
              service(
                  "shop_cache",
                  List.of("cache"),
                  null,
                  task("shop_cache.1.x", "alpha", "10.0.2.31", SERVING),
                  task("shop_cache.2.x", "beta", "10.0.2.32", SERVING),
                  task("shop_cache.3.x", "gamma", "10.0.2.33", DRAINING),
                  task("shop_cache.4.x", "delta", "10.0.2.34", UNAVAILABLE)),
              service(
                  "shop_idle",
                  List.of("idle"),
                  null,
                  task("shop_idle.1.x", "", "10.0.2.41", UNAVAILABLE))),
          network(
              "shop_front",
              "10.0.1.0/24",
              service(
                  "shop_web",
                  List.of("web"),
                  "10.0.1.10",
                  task("shop_web.1.x", "10.0.1.11", SERVING),
                  task("shop_web.2.x", "10.0.1.12", DRAINING)),
              service(
                  "shop_db",
                  List.of("db"),
                  "10.0.1.20",
                  task("shop_db.1.x", "db", "10.0.1.21", SERVING))),
          network(
              "common",
              "10.0.3.0/24",
              service(
                  "blog_db", List.of("db"), "10.0.3.20", task("blog_db.1.x", "10.0.3.21", SERVING)),
              service(
                  "blog_web",
                  List.of("web"),
                  "10.0.3.10",
                  task("blog_web.1.x", "10.0.3.11", SERVING)),
              service(
                  "shop_web",
                  List.of("web"),
                  "10.0.3.15",
                  task("shop_web.1.x", "10.0.3.16", SERVING))),
          internal(
              "vault",
              "10.0.4.0/24",
              service(
                  "vault_keys",
                  List.of("keys"),
                  "10.0.4.10",
                  task("vault_keys.1.x", "10.0.4.11", SERVING)),
              service(
                  "shop_web", List.of(), "10.0.4.20", task("shop_web.1.x", "10.0.4.21", SERVING))),
          network(
              "ingress",
              "10.0.0.0/24",
              service(
                  "shop_web",
                  List.of(),
                  "10.0.0.10",
                  task("shop_web.1.x", "10.0.0.11", SERVING),
                  task("shop_web.2.x", "10.0.0.12", DRAINING))));

  private static final DnsRecords RECORDS = DnsRecords.EMPTY.update(NETWORKS);

  /** A database cluster that is starting, with standalone containers next to it. */
  private static final DnsRecords MEMBERS =
      DnsRecords.EMPTY.update(
          DnsFixtures.networks(
              network(
                      "data",
                      "10.1.0.0/24",
                      service(
                          "etcd",
                          List.of(),
                          null,
                          task("etcd.1.a", "one", "10.1.0.11", SERVING)
                              .withContainer("0123456789ab"),
                          task("etcd.1.b", "one", "10.1.0.12", STARTING),
                          task("etcd.2.a", "two", "10.1.0.13", DRAINING),
                          task("etcd.2.b", "two", "10.1.0.14", STARTING)
                              .withContainer("ba9876543210"),
                          task("etcd.3.a", "three", "10.1.0.15", UNAVAILABLE)),
                      service(
                          "seed", List.of(), null, task("seed.1.a", "seed", "10.1.0.21", STARTING)),
                      service(
                          "lost", List.of(), null, task("lost.1.a", "lost", "10.1.0.23", UNREADY)),
                      service(
                          "going",
                          List.of(),
                          null,
                          task("going.1.a", "going", "10.1.0.24", DRAINING)),
                      service("cold", List.of(), null, task("cold.1.a", "10.1.0.22", STARTING)))
                  .withContainers(
                      List.of(
                          container("aaaaaaaaaaaa", "10.1.0.241", List.of("tool", "Alias")),
                          container("bbbbbbbbbbbb", "10.1.0.242", List.of("etcd", "cold")))),
              internal(
                      "vault",
                      "10.2.0.0/24",
                      service("etcd", List.of(), null, task("etcd.1.a", "10.2.0.11", SERVING)))
                  .withEndpoints(List.of(new Endpoint(Ipv4.parse("10.2.0.11"), "192.0.2.2")))
                  .withContainers(
                      List.of(
                          container("aaaaaaaaaaaa", "10.2.0.241", List.of("tool")),
                          container("cccccccccccc", "10.2.0.242", List.of("sealed")),
                          container(
                              "dddddddddddd",
                              "10.2.0.243",
                              List.of("bridged"),
                              "172.18.0.2",
                              "10.2.0.99")))));

  @ParameterizedTest(name = "{0}: {2} {3} from {1} is {4}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          service name resolves to its virtual IP        | 10.0.2.31 | A    | shop_db              | 10.0.2.20
          short name resolves within the stack           | 10.0.2.31 | A    | db                   | 10.0.2.20
          alias resolves                                 | 10.0.2.31 | A    | postgres             | 10.0.2.20
          names are case-insensitive                     | 10.0.2.31 | A    | DB.Shop_Back.        | 10.0.2.20
          network name can be used as a suffix           | 10.0.2.31 | A    | shop_db.shop_back    | 10.0.2.20
          service without VIP resolves to serving tasks  | 10.0.2.21 | A    | cache                | 10.0.2.31 10.0.2.32
          tasks prefix resolves to task addresses        | 10.0.2.31 | A    | tasks.db             | 10.0.2.21
          draining tasks are omitted                     | 10.0.1.21 | A    | tasks.shop_web       | 10.0.1.11
          tasks prefix works with a network suffix       | 10.0.2.31 | A    | tasks.db.shop_back   | 10.0.2.21
          container name resolves                        | 10.0.2.21 | A    | shop_cache.2.x       | 10.0.2.32
          container name works with a network suffix     | 10.0.2.21 | A    | shop_cache.2.x.shop_back | 10.0.2.32
          container hostname resolves                    | 10.0.2.21 | A    | beta                 | 10.0.2.32
          draining container keeps its own name          | 10.0.2.21 | A    | gamma                | 10.0.2.33
          unavailable container has no address           | 10.0.2.21 | A    | shop_cache.4.x       | NO_DATA
          service without serving tasks still exists     | 10.0.2.21 | A    | idle                 | NO_DATA
          known name has no IPv6 address                 | 10.0.2.31 | AAAA | db                   | NO_DATA
          known name has no MX record                    | 10.0.2.31 | MX   | db                   | NO_DATA
          ANY query returns the A record                 | 10.0.2.31 | ANY  | db                   | 10.0.2.20
          starting task can already query                | 10.0.2.41 | A    | db                   | 10.0.2.20
          task resolves names on all its networks        | 10.0.1.21 | A    | cache                | 10.0.2.31 10.0.2.32
          task can query from any of its addresses       | 10.0.2.21 | A    | web                  | 10.0.1.10
          first network in name order takes precedence   | 10.0.1.21 | A    | db                   | 10.0.2.20
          network suffix overrides the precedence        | 10.0.1.21 | A    | db.shop_front        | 10.0.1.20
          two stacks can share a name on a network       | 10.0.3.21 | A    | web                  | 10.0.3.10 10.0.3.15
          full name selects one stack                    | 10.0.3.21 | A    | shop_web             | 10.0.3.15
          names on other networks are hidden             | 10.0.2.31 | A    | web                  | FORWARD
          network suffix does not expose hidden names    | 10.0.2.31 | A    | web.shop_front       | FORWARD
          ingress network has no names                   | 10.0.0.12 | A    | shop_web.ingress     | FORWARD
          task can query from its ingress address        | 10.0.0.12 | A    | db                   | 10.0.1.20
          attached standalone container can query        | 10.0.2.99 | A    | db                   | 10.0.2.20
          unknown client cannot query cluster names      | 10.9.9.9  | A    | db                   | REFUSED
          unknown client cannot query external names     | 10.9.9.9  | A    | example.com          | REFUSED
          unknown name is forwarded                      | 10.0.2.31 | A    | example.com          | FORWARD
          unknown single-label name is forwarded         | 10.0.2.31 | AAAA | printer              | FORWARD
          root query is forwarded                        | 10.0.2.31 | NS   | .                    | FORWARD
          name with empty labels is forwarded            | 10.0.2.31 | A    | .db..shop_back       | FORWARD
          host can query cluster names                   | 10.0.2.1  | A    | db                   | 10.0.2.20
          query from the host is never forwarded         | 10.0.2.1  | A    | example.com          | REFUSED
          query from internal network is not forwarded   | 10.0.4.11 | A    | example.com          | REFUSED
          internal network resolves its own names        | 10.0.4.11 | A    | keys                 | 10.0.4.10
          second non-internal network allows forwarding  | 10.0.4.21 | A    | example.com          | FORWARD
          reverse lookup finds a container               | 10.0.2.31 | PTR  | 21.2.0.10.in-addr.arpa | shop_db.1.x.shop_back
          reverse lookup finds a service                 | 10.0.2.31 | PTR  | 20.2.0.10.IN-ADDR.ARPA | shop_db.shop_back
          reverse lookup finds a draining container      | 10.0.2.31 | PTR  | 33.2.0.10.in-addr.arpa | shop_cache.3.x.shop_back
          reverse name has no A record                   | 10.0.2.31 | A    | 21.2.0.10.in-addr.arpa | NO_DATA
          unassigned address has no name                 | 10.0.2.31 | PTR  | 77.2.0.10.in-addr.arpa | NXDOMAIN
          address on another network has no name         | 10.0.2.31 | PTR  | 11.1.0.10.in-addr.arpa | NXDOMAIN
          reverse zone of the network is not forwarded   | 10.0.2.31 | SOA  | 2.0.10.in-addr.arpa  | NO_DATA
          parent reverse zone is forwarded               | 10.0.2.31 | SOA  | 0.10.in-addr.arpa    | FORWARD
          external address is forwarded                  | 10.0.2.31 | PTR  | 8.8.8.8.in-addr.arpa | FORWARD
          reverse zone has no DNS-SD records             | 10.0.2.31 | PTR  | b._dns-sd._udp.0.2.0.10.in-addr.arpa | NXDOMAIN
          reverse name without an address is forwarded   | 10.0.2.31 | PTR  | x.in-addr.arpa       | FORWARD
          """)
  void resolvesQuery(String rule, String client, String type, String name, String response) {
    Question question = new Question(name, DnsRecordType.valueOf(type));

    assertThat(format(RECORDS.resolve(question, Ipv4.parse(client)))).as(rule).isEqualTo(response);
  }

  @ParameterizedTest(name = "{0}: {2} {3} from {1} is {4}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          short container ID resolves                 | 10.1.0.11  | A   | 0123456789ab        | 10.1.0.11
          short ID resolves while starting            | 10.1.0.11  | A   | ba9876543210        | 10.1.0.14
          container name resolves while starting      | 10.1.0.11  | A   | etcd.1.b            | 10.1.0.12
          serving task is preferred to starting       | 10.1.0.11  | A   | one                 | 10.1.0.11
          starting task is preferred to draining      | 10.1.0.11  | A   | two                 | 10.1.0.14
          service name omits starting tasks           | 10.1.0.11  | A   | etcd                | 10.1.0.11
          tasks prefix omits starting tasks           | 10.1.0.11  | A   | tasks.etcd          | 10.1.0.11
          all-tasks prefix includes starting tasks    | 10.1.0.11  | A   | all-tasks.etcd.data | 10.1.0.11 10.1.0.12 10.1.0.14
          hostname resolves if it is the service name | 10.1.0.11  | A   | seed                | 10.1.0.21
          unready member keeps that hostname          | 10.1.0.11  | A   | lost                | 10.1.0.23
          unready member is among all tasks           | 10.1.0.11  | A   | all-tasks.lost      | 10.1.0.23
          stopping member keeps that hostname         | 10.1.0.11  | A   | going               | 10.1.0.24
          container cannot take a service's name      | 10.1.0.11  | A   | cold                | NO_DATA
          standalone container's alias resolves       | 10.1.0.11  | A   | alias               | 10.1.0.241
          standalone container's short ID resolves    | 10.1.0.11  | A   | aaaaaaaaaaaa        | 10.1.0.241
          standalone container has a reverse record   | 10.1.0.11  | PTR | 241.0.1.10.in-addr.arpa | tool.data
          standalone container sees all its networks  | 10.1.0.241 | A   | sealed              | 10.2.0.242
          standalone container sees no other network  | 10.1.0.242 | A   | sealed              | FORWARD
          container can query from an engine network  | 172.18.0.2 | A   | sealed              | 10.2.0.242
          engine network allows forwarding            | 172.18.0.2 | A   | example.com         | FORWARD
          engine network applies to all addresses     | 10.2.0.243 | A   | example.com         | FORWARD
          other engine container cannot query         | 172.18.0.3 | A   | sealed              | REFUSED
          internal container is not forwarded         | 10.2.0.242 | A   | example.com         | REFUSED
          unknown internal address is not forwarded   | 10.2.0.99  | A   | example.com         | REFUSED
          forged remote address is not forwarded      | 10.2.0.11  | A   | example.com         | REFUSED
          """)
  void resolvesStartingTasksAndStandaloneContainers(
      String rule, String client, String type, String name, String response) {
    Question question = new Question(name, DnsRecordType.valueOf(type));

    assertThat(format(MEMBERS.resolve(question, Ipv4.parse(client)))).as(rule).isEqualTo(response);
  }

  @Test
  void updateReplacesRecordsOnlyIfNetworksChanged() {
    Question question = new Question("db", DnsRecordType.A);
    Ipv4 client = Ipv4.parse("10.0.2.31");
    Overlay back = NETWORKS.overlays().getFirst();
    assertThat(format(RECORDS.resolve(question, client))).isEqualTo("10.0.2.20");

    DnsRecords updated = RECORDS.update(DnsFixtures.networks(back.withServices(List.of())));

    assertThat(format(updated.resolve(question, client))).isEqualTo("FORWARD");
    assertThat(RECORDS.update(NETWORKS)).isSameAs(RECORDS);
  }

  private static String format(DnsAnswer response) {
    return switch (response) {
      case DnsAnswer.Addresses found ->
          found.addresses().stream().map(Ipv4::toString).collect(Collectors.joining(" "));
      case DnsAnswer.HostName found -> found.name();
      case DnsAnswer.NoRecords none -> none.name();
    };
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          starting task during an update  | 10.3.0.12 | api       | 10.3.0.12
          healthy task                    | 10.3.0.11 | API       | 10.3.0.11
          name with the network           | 10.3.0.12 | api.app   | 10.3.0.12
          name that the check doesn't use | 10.3.0.12 | app_api   | 10.3.0.10
          healthy peers                   | 10.3.0.12 | tasks.api | 10.3.0.11
          another service's task          | 10.3.0.21 | api       | 10.3.0.10
          no healthy task                 | 10.3.0.21 | first     | 10.3.0.21
          no healthy task, other client   | 10.3.0.11 | first     | 10.3.0.20
          alias of another service too    | 10.3.0.21 | shared    | 10.3.0.20 10.3.0.30
          joining healthy peers           | 10.3.0.32 | member    | 10.3.0.30
          no healthy task, dnsrr          | 10.3.0.41 | direct    | 10.3.0.41
          """)
  void taskResolvesItsOwnServiceToItselfOnlyForItsHealthCheck(
      String description, String client, String name, String expected) {
    List<String> checked = List.of("api");
    DnsRecords records =
        DnsRecords.EMPTY.update(
            DnsFixtures.networks(
                network(
                    "app",
                    "10.3.0.0/24",
                    service(
                        "app_api",
                        List.of("Api"),
                        "10.3.0.10",
                        task("api.1", "10.3.0.11", SERVING).withCheckedNames(checked),
                        task("api.2", "10.3.0.12", STARTING).withCheckedNames(checked)),
                    service(
                        "first",
                        List.of("shared"),
                        "10.3.0.20",
                        task("f.1", "10.3.0.21", STARTING)),
                    service(
                        "member",
                        List.of("shared"),
                        "10.3.0.30",
                        task("m.1", "10.3.0.31", SERVING),
                        task("m.2", "10.3.0.32", STARTING)),
                    service("direct", List.of(), null, task("d.1", "10.3.0.41", STARTING)))));

    assertThat(
            records.resolve(
                new Question(Question.canonicalize(name), DnsRecordType.A), Ipv4.parse(client)))
        .as(description)
        .isEqualTo(
            new DnsAnswer.Addresses(Stream.of(expected.split(" ")).map(Ipv4::parse).toList()));
  }
}
