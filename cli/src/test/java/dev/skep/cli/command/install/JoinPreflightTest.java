package dev.skep.cli.command.install;

import static dev.skep.cli.command.install.InstallFixtures.host;
import static dev.skep.cli.command.install.InstallFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ServiceView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JoinPreflightTest {
  private static final List<NodeView> NODES = List.of(node("old", "leader", "0.1.0"));

  private static JoinPreflight preflight(String network, HostFacts... hosts) {
    return new JoinPreflight(List.of(hosts), "", List.of(), 4789, 7946, network);
  }

  private static JoinPreflight existing(HostFacts host) {
    return new JoinPreflight(List.of(host), "cluster", NODES, 4789, 7946, "");
  }

  private static HostFacts ahead(int number, long seconds) {
    return new HostFacts("ann@host-" + number, Duration.ofSeconds(seconds), host(number).values());
  }

  @Test
  void reportsAllProblemsOfHost() {
    HostFacts host =
        host(
            1,
            "problem=no VXLAN",
            "hostname=HOST-2",
            "bound=2377/tcp",
            "bound=4789/udp",
            "bound=7946/udp");
    assertThat(String.join("\n", preflight("", host, host(2)).problems(host, true)))
        .contains(
            "no VXLAN", "ann@host-2 also has the hostname", "2377/tcp", "4789/udp", "7946/udp");
  }

  @Test
  void suggestsThirdManager() {
    List<NodeView> two = List.of(node("a", "leader", "0.1.0"), node("b", "reachable", "0.1.0"));

    assertThat(new JoinPreflight(List.of(host(1)), "cluster", two, 4789, 7946, "").roleHint())
        .hasValueSatisfying(hint -> assertThat(hint).contains("--role manager"));
    assertThat(existing(host(1)).roleHint()).isEmpty();
  }

  @Test
  void warnsIfAnotherProgramUsesARoutingMeshPort() {
    List<PortView> ports =
        List.of(
            new PortView("tcp", 80, 8080, "ingress"),
            new PortView("udp", 80, 8080, "ingress"),
            new PortView("tcp", 80, 9090, "host"));
    List<ServiceView> services =
        List.of(
            RecordMapper.read(
                RecordMapper.toTree(Map.of("name", "web", "ports", ports)), ServiceView.class));

    assertThat(
            JoinPreflight.publishedPortWarnings(
                host(1, "bound=8080/tcp", "bound=9090/tcp"), services))
        .singleElement()
        .asString()
        .contains("port 8080/tcp of service web is in use on host-1");
    assertThat(
            JoinPreflight.publishedPortWarnings(host(1, "bound=8080/tcp", "member=true"), services))
        .isEmpty();
  }

  @Test
  void existingNodeMustHaveTheRequestedRole() {
    HostFacts member = host(1, "member=true", "daemon={\"nodeId\":\"old\"}");
    assertThat(existing(member).roleProblem(member, "worker").orElseThrow())
        .contains("already a manager", "skep node demote old");
    assertThat(existing(member).roleProblem(member, "manager")).isEmpty();
    assertThat(existing(host(1)).roleProblem(host(1), "worker")).isEmpty();
  }

  @Test
  void workerDoesNotNeedManagerPorts() {
    HostFacts host = host(1, "bound=2377/tcp");
    assertThat(preflight("", host).problems(host, false)).isEmpty();
  }

  @Test
  void swarmHostNeedsOtherPorts() {
    HostFacts host = host(1, "bound=7946/tcp", "bound=7946/udp", "bound=2377/tcp");
    assertThat(existing(host).problems(host, true))
        .singleElement()
        .asString()
        .contains("Docker Swarm");
    assertThat(new JoinPreflight(List.of(host), "", List.of(), 4790, 7946, "").problems(host, true))
        .singleElement()
        .asString()
        .contains("Docker Swarm on this host needs port 7946/udp");
    assertThat(new JoinPreflight(List.of(host), "", List.of(), 4790, 7956, "").problems(host, true))
        .isEmpty();
    assertThat(host.managerPorts()).containsExactly(2387, 7956);
  }

  @Test
  void raftPortOfAManagerIsNotMistakenForSwarm() {
    assertThat(host(1, "member=true", "bound=7946/tcp").runsSwarm()).isFalse();
  }

  @Test
  void blamesClockThatDiffersFromMajority() {
    JoinPreflight preflight = preflight("", ahead(1, 600), ahead(2, 601), ahead(3, 900));
    assertThat(preflight.problems(ahead(1, 600), true)).isEmpty();
    assertThat(preflight.problems(ahead(3, 900), true))
        .singleElement()
        .asString()
        .contains("300 s ahead of the other hosts");
    assertThat(preflight("", ahead(1, -60)).problems(ahead(1, -60), true))
        .singleElement()
        .asString()
        .contains("60 s behind this computer");
  }

  @ParameterizedTest
  @CsvSource({"'', 10.1.0.1", "eth1, 192.168.7.5", "192.168.0.0/16, 192.168.7.5", "eth9, none"})
  void selectsAddress(String network, String expected) {
    HostFacts host = host(1, "address=eth1 192.168.7.5");
    assertThat(preflight(network, host).address(host).orElse("none")).isEqualTo(expected);
  }

  @Test
  void prefersNetworkOfExistingNodes() {
    HostFacts host = host(1, "address=eth1 192.168.7.5");
    assertThat(existing(host).address(host)).contains("192.168.7.5");
  }

  @Test
  void skipsNatAddressThatHostsShare() {
    String nat = "ssh-address=10.0.2.15\naddress=nat0 10.0.2.15";
    assertThat(preflight("", host(1, nat), host(2, nat)).address(host(1, nat)))
        .contains("10.1.0.1");
  }

  @ParameterizedTest
  @CsvSource({
    "other, old, another skep cluster",
    "cluster, removed, was removed",
    "cluster, old, is a clone",
    "'', '', not running"
  })
  void rejectsHostWithAnotherIdentity(String cluster, String node, String expected) {
    HostFacts host =
        host(
            1,
            "member=true",
            "daemon={\"clusterId\":\"%s\",\"nodeId\":\"%s\"}".formatted(cluster, node));
    assertThat(existing(host).problems(host, false)).singleElement().asString().contains(expected);
  }
}
