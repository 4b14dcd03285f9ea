package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Cluster;
import dev.skep.server.cluster.dispatcher.HostPort;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SwarmCoexistenceTest {
  private static final List<HostPort> DEFAULT_ADDRESSES =
      List.of(new HostPort("0.0.0.0", 2377), new HostPort("0.0.0.0", 7946));

  private static SwarmCoexistence withPortsInUse(Integer... ports) {
    Set<Integer> inUse = Set.of(ports);
    return new SwarmCoexistence(inUse::contains, inUse::contains);
  }

  private static List<Integer> managerPorts(SwarmCoexistence host) {
    return DEFAULT_ADDRESSES.stream().map(address -> host.avoidConflicts(address).port()).toList();
  }

  @Test
  void keepsDefaultsWhenSwarmIsNotRunning() {
    assertThat(managerPorts(withPortsInUse(2377))).containsExactly(2377, 7946);
    assertThat(withPortsInUse().avoidConflicts(Cluster.Spec.defaults(), List.of()))
        .isEqualTo(Cluster.Spec.defaults());
  }

  @Test
  void changesBothPortsAlongsideSwarmManager() {
    assertThat(managerPorts(withPortsInUse(7946, 2377, 2387))).containsExactly(2397, 7956);
  }

  @Test
  void leavesManagerPortFreeAlongsideSwarmWorker() {
    assertThat(managerPorts(withPortsInUse(7946))).containsExactly(2387, 7956);
  }

  @Test
  void addressPoolAvoidsHostAddresses() {
    Cluster.Spec defaults = Cluster.Spec.defaults();
    assertThat(
            withPortsInUse(7946)
                .avoidConflicts(defaults, List.of("10.132.0.7", "fd00::1"))
                .addressPools())
        .containsExactly("10.64.0.0/10");
    assertThat(
            withPortsInUse(7946)
                .avoidConflicts(defaults, List.of("10.132.0.7", "10.64.1.2"))
                .addressPools())
        .containsExactly("10.32.0.0/11");
  }

  @Test
  void usesDifferentPortsAndAddressPoolThanSwarm() {
    Cluster.Spec spec =
        withPortsInUse(7946, 4790).avoidConflicts(Cluster.Spec.defaults(), List.of("192.168.1.2"));
    assertThat(spec.dataPathPort()).isEqualTo(4791);
    assertThat(spec.encryptionPort()).isEqualTo(7956);
    assertThat(spec.addressPools()).containsExactly("10.128.0.0/9");
  }

  @Test
  void movesTheEncryptionPortWhenOnlyTheDataPathPortIsChosen() {
    Cluster.Spec spec =
        withPortsInUse(7946)
            .avoidConflicts(Cluster.Spec.defaults().withDataPathPort(7956), List.of());
    assertThat(spec.dataPathPort()).isEqualTo(7956);
    assertThat(spec.encryptionPort()).isEqualTo(7966);
  }

  @Test
  void keepsExplicitUserSettings() {
    Cluster.Spec custom =
        Cluster.Spec.defaults()
            .withDataPathPort(5000)
            .withEncryptionPort(5001)
            .withAddressPools(List.of("172.30.0.0/16"));
    assertThat(withPortsInUse(7946).avoidConflicts(custom, List.of())).isEqualTo(custom);
  }
}
