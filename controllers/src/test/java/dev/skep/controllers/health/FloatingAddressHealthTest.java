package dev.skep.controllers.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FloatingAddressHealthTest {
  private static final Id FRONT = Samples.id("front");

  private final ClusterFixture cluster =
      ClusterFixture.nodes("a", "b").floatingAddress("front", spec -> spec);

  private FloatingAddress address() {
    return cluster.state().floatingAddress(FRONT).orElseThrow();
  }

  private FloatingAddressStatus ready() {
    return FloatingAddressStatus.ready(FRONT, AddressReports.versionOf(cluster.state(), address()));
  }

  private FloatingAddressStatus holding() {
    return ready().withHeldSince(cluster.now());
  }

  private FloatingAddressStatus unable(Reason problem) {
    return ready().withReadiness(Readiness.UNABLE).withProblem(problem);
  }

  private void report(String node, FloatingAddressStatus status) {
    cluster.reportNetwork(node, it -> it.withFloatingAddresses(List.of(status)));
  }

  private String health() {
    HealthView health = new ClusterHealth(cluster.state(), cluster.now()).of(address());
    return health.state() + " " + health.reason() + ": " + health.message();
  }

  @Test
  void newAddressIsHealthyWithAHolderAndAStandby() {
    report("a", unable(ReasonCode.ADDRESS_PROBING.of()));
    assertThat(health()).startsWith("Progressing Electing");
    report("a", holding());
    assertThat(health()).startsWith("Progressing Electing");
    report("b", ready());
    assertThat(health()).isEqualTo("Healthy Held: held by node a; 1 other node can take over");
  }

  @Test
  void missingHolderIsExplained() {
    report("a", unable(ReasonCode.KEEPALIVED_MISSING.of()));
    report("b", unable(ReasonCode.ADDRESS_NOT_ON_NETWORK.of("fd00::5")));

    assertThat(health()).contains("Degraded NoHolder", "a (keepalived is not", "b (fd00::5 is not");
  }

  @Test
  void electionWithoutReportsEnds() {
    cluster.advanceTime(Duration.ofMinutes(2));

    assertThat(health()).contains("Degraded NoHolder", "a and 1 more (the node has not reported");
  }

  @Test
  void secondClaimIsAMoveAtFirstAndThenAFault() {
    report("a", holding());
    cluster.advanceTime(Duration.ofHours(1));
    report("b", holding());
    assertThat(health()).startsWith("Progressing Electing: node b has taken");

    cluster.advanceTime(Duration.ofMinutes(2));
    assertThat(health()).startsWith("Degraded MultipleHolders");
    report("b", ready().withHeldSince(Instant.MAX));
    assertThat(health()).startsWith("Degraded MultipleHolders");

    cluster.node("a", Node.State.DOWN);
    assertThat(health())
        .contains("Degraded FailoverUnavailable: held by node b", "a (the node is down)");
  }

  @Test
  void reportToAPreviousLeaderDoesNotMakeTheAddressHealthy() {
    report("a", holding());
    report("b", ready());
    cluster.node("a", Node.State.UNKNOWN);

    assertThat(health()).startsWith("Progressing WaitingForNode");
  }

  @Test
  void problemsOfTheHolderDegradeTheAddress() {
    report(
        "a",
        holding()
            .withReadiness(Readiness.DEGRADED)
            .withProblem(ReasonCode.ADDRESS_PROXY_UNAVAILABLE.of()));
    assertThat(health()).contains("Degraded HolderDegraded", "the proxy");

    report(
        "a", holding().withProblem(ReasonCode.ADDRESS_IN_USE.of("10.0.0.50", "02:00:00:00:00:01")));
    assertThat(health()).contains("Degraded AddressConflict", "02:00:00:00:00:01");
  }

  @Test
  void onlyEligibleNodeNeedsNoStandby() {
    cluster.put(
        address().withSpec(address().spec().withConstraints(List.of("node.hostname == a"))));
    report("a", holding());

    assertThat(health()).contains("Healthy Held", "only eligible node");
    assertThat(
            new FloatingAddressHealth(cluster.state(), address()).on(cluster.node("b")).message())
        .contains("node.hostname == a");
  }

  @Test
  void excludedHolderWithoutASuccessorIsNotHandingOver() {
    cluster.put(
        address().withSpec(address().spec().withConstraints(List.of("node.labels.x == y"))));
    report("a", holding());

    assertThat(health()).contains("Degraded Unschedulable", "no node satisfies the constraints");
  }

  @Test
  void oversizedReportIsBounded() {
    Reason large =
        new Reason(
            "x".repeat(10_000),
            IntStream.range(0, 1_000).boxed().collect(Collectors.toMap(i -> "k" + i, _ -> "v")),
            List.of());

    FloatingAddressStatus status =
        unable(large).withInterfaceName(large.code()).withHardwareAddresses(List.of(large.code()));

    assertThat(status.toString()).hasSizeLessThan(500);
    assertThat(status.withHook(HookState.NONE)).isEqualTo(status);
  }

  @Test
  void disconnectedNodeWithAFastClockDoesNotHideTheHolder() {
    report("a", ready().withHeldSince(cluster.now().plusSeconds(3600)));
    cluster.node("a", Node.State.DISCONNECTED);
    report("b", holding());

    assertThat(health()).contains("held by node b");
  }
}
