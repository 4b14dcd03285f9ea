package dev.skep.admission.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which addresses a manager is allowed to advertise. */
class ManagerAddressRulesTest {
  private static NewNode node(String name, Node.Role role, String api, String raft) {
    return new NewNode(
        Samples.id(name),
        role,
        Node.Availability.ACTIVE,
        Samples.node(name).description(),
        Optional.of(new Node.Manager(api, raft)));
  }

  private static AdmissionFixture clusterAt(String host) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    Cluster sample = Samples.cluster();
    NewNode first = node("m1", Node.Role.MANAGER, host + ":2377", host + ":2378");
    fixture.request((state, request) ->
        NodeAdmission.initialize(state, request, sample.spec(), sample.trust(), first));
    return fixture;
  }

  private static AdmissionFixture.Operation join(String name, Node.Role role, String host) {
    return (state, request) ->
        NodeAdmission.admit(state, request, node(name, role, host + ":2377", host + ":2378"));
  }

  private static AdmissionFixture.Operation role(String name, Node.Role role) {
    return (state, request) -> NodeAdmission.update(state, request, name, NodeUpdate.role(role));
  }

  private static Node node(AdmissionFixture fixture, String name) {
    return fixture.state().node(Samples.id(name)).orElseThrow();
  }

  private static String rejectionMessage(
      AdmissionFixture fixture, AdmissionFixture.Operation operation) {
    return fixture.rejection(operation).message();
  }

  @ParameterizedTest
  @CsvSource({"10.0.0.100, 10.0.0.100", "fd00::a, [FD00:0::A]"})
  void rejectsAFloatingAddress(String address, String host) {
    FloatingAddress floating =
        new FloatingAddress(
            Metadata.of(Samples.id("public"), "public", Map.of()),
            new FloatingAddress.Spec(address, "", List.of(), null),
            1);
    AdmissionFixture fixture = clusterAt("10.0.0.1").and(List.of(new Mutation.Put(floating)));

    assertThat(rejectionMessage(fixture, join("m2", Node.Role.MANAGER, host)))
        .contains(address + " is the floating address 'public'");
    assertThatThrownBy(() -> ManagerAddressRules.checkNotFloating(fixture.state(), host))
        .hasMessageContaining("--data-path-addr");
    assertThat(fixture.admits(join("m2", Node.Role.MANAGER, "10.0.0.2"))).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1, 10.0.0.1",
    "10.0.0.1, [::ffff:10.0.0.1]",
    "[fd00::1], [fd00:0:0::0001]",
    "[fd00::a], [FD00::A]",
    "one.example, One.Example",
    "one.example, one.example.",
  })
  void rejectsDuplicateManagerAddressInAnyNotation(String first, String second) {
    AdmissionFixture fixture = clusterAt(first);
    assertThat(rejectionMessage(fixture, join("m2", Node.Role.MANAGER, second)))
        .startsWith(
            second + ":2377 is already the address of manager m1 (" + Samples.id("m1") + ")")
        .contains("m2 cannot use it")
        .contains("--advertise-addr");
  }

  @Test
  void rejectsManagerThatSharesOnePortWithAnother() {
    NewNode desired = node("m2", Node.Role.MANAGER, "10.0.0.1:2379", "10.0.0.1:2378");
    assertThat(
            rejectionMessage(
                clusterAt("10.0.0.1"),
                (state, request) -> NodeAdmission.admit(state, request, desired)))
        .startsWith("10.0.0.1:2378 is already the address of manager m1");
  }

  @Test
  void allowsManagersOnSameHostWithDifferentPorts() {
    AdmissionFixture fixture = clusterAt("127.0.0.1");
    NewNode second = node("m2", Node.Role.MANAGER, "127.0.0.1:3377", "127.0.0.1:3378");
    fixture.request((state, request) -> NodeAdmission.admit(state, request, second));
    assertThat(node(fixture, "m2").manager()).isEqualTo(second.manager().orElseThrow());
  }

  @ParameterizedTest
  @CsvSource({"0.0.0.0", "[::]", "224.0.0.1"})
  void rejectsWildcardAndMulticastAddresses(String host) {
    assertThat(rejectionMessage(clusterAt("10.0.0.1"), join("m2", Node.Role.MANAGER, host)))
        .startsWith("a manager cannot be reached at " + host + ":2377")
        .contains("--advertise-addr");
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1", "127.1.2.3", "[::1]", "[::ffff:127.0.0.1]", "localhost"})
  void rejectsMixOfLoopbackAndRoutableAddresses(String loopback) {
    assertThat(rejectionMessage(clusterAt("10.0.0.1"), join("m2", Node.Role.MANAGER, loopback)))
        .startsWith(loopback + ":2377 is a loopback address")
        .contains("--advertise-addr");
    assertThat(rejectionMessage(clusterAt(loopback), join("m2", Node.Role.MANAGER, "10.0.0.2")))
        .startsWith(
            "manager m1 ("
                + Samples.id("m1")
                + ") advertises the loopback address "
                + loopback
                + ":2377")
        .contains("swarm reconnect --advertise-addr");
  }

  @Test
  void allowsJoinButRejectsPromotionOfWorkerWithDuplicateAddress() {
    AdmissionFixture fixture = clusterAt("10.0.0.1");
    fixture.request(join("w1", Node.Role.WORKER, "10.0.0.1"));
    fixture.request(join("w2", Node.Role.WORKER, "10.0.0.2"));
    assertThat(node(fixture, "w1").manager()).isNull();
    assertThat(rejectionMessage(fixture, role("w1", Node.Role.MANAGER)))
        .startsWith("10.0.0.1:2377 is already the address of manager m1")
        .endsWith(
            "leave the swarm on that node, join again, and use --advertise-addr to set an address"
                + " at which the other managers can reach w1");
    fixture.request(role("w2", Node.Role.MANAGER));
  }

  @Test
  void revertsPromotionWhenManagerAddressIsInUse() {
    AdmissionFixture fixture = clusterAt("10.0.0.1");
    fixture.request(join("w1", Node.Role.WORKER, "10.0.0.2"));
    fixture.request(role("w1", Node.Role.MANAGER));
    Node.Manager usedAddresses = new Node.Manager("10.0.0.1:2377", "10.0.0.1:2378");
    String reason =
        rejectionMessage(
            fixture,
            (state, request) ->
                ManagerAdmission.registerAddresses(
                    state, request, Samples.id("w1"), usedAddresses));
    fixture.request((state, request) ->
        ManagerAdmission.rejectPromotion(state, request, Samples.id("w1"), reason));
    assertThat(node(fixture, "w1").role()).isEqualTo(Node.Role.WORKER);
    assertThat(fixture.lastEvent().reason()).isEqualTo("PromotionRejected");
    assertThat(fixture.lastEvent().message()).contains("is already the address of manager m1");
  }

  @Test
  void replacingUnreachableManagerRequiresDemotingItFirst() {
    AdmissionFixture fixture = clusterAt("10.0.0.1");
    fixture.request(join("m2", Node.Role.MANAGER, "10.0.0.2"));
    setReachable(fixture, "m1", true);
    setReachable(fixture, "m2", false);
    AdmissionFixture.Operation replacement = join("m3", Node.Role.MANAGER, "10.0.0.2");
    assertThat(rejectionMessage(fixture, replacement))
        .endsWith(
            "if this node replaces m2, which is unreachable, run 'skep node demote "
                + Samples.id("m2")
                + "' on another manager first");

    fixture.request(role("m2", Node.Role.WORKER));
    assertThat(rejectionMessage(fixture, replacement)).endsWith("m2 is being demoted");
    fixture.request((state, request) -> ManagerAdmission.retire(state, request, Samples.id("m2")));
    fixture.request(replacement);
    assertThat(rejectionMessage(fixture, role("m2", Node.Role.MANAGER)))
        .as("promoting the former manager would reuse the same address")
        .startsWith("10.0.0.2:2377 is already the address of manager m3");
  }

  private static void setReachable(AdmissionFixture fixture, String name, boolean reachable) {
    fixture.request((state, request) ->
        ManagerAdmission.recordReachability(state, request, Samples.id(name), reachable));
  }

  @Test
  void excludesUnreachableManagerFromQuorum() {
    AdmissionFixture fixture = clusterAt("10.0.0.1");
    fixture.request(join("m2", Node.Role.MANAGER, "10.0.0.2"));
    fixture.request(join("m3", Node.Role.MANAGER, "10.0.0.3"));
    Node.Status ready = new Node.Status(Node.State.READY, "", "");
    for (String name : List.of("m1", "m2", "m3")) {
      fixture.and(List.of(new Mutation.ReportNode(Samples.id(name), ready)));
      setReachable(fixture, name, true);
    }
    fixture.evaluate(role("m1", Node.Role.WORKER));
    setReachable(fixture, "m2", false);
    assertThat(fixture.lastEvent().reason()).isEqualTo("ManagerUnreachable");
    assertThat(rejectionMessage(fixture, role("m1", Node.Role.WORKER)))
        .contains("1 of the other 2 managers are unreachable");
  }
}
