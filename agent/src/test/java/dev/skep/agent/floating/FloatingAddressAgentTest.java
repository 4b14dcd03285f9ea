package dev.skep.agent.floating;

import static dev.skep.agent.floating.FakeAddressNode.networks;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.DRAINING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.PartialSyncException;
import dev.skep.net.vrrp.VrrpInstance;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FloatingAddressAgentTest {
  /** Only the intervals are short, so that a slow machine reaches no timeout. */
  private static final Timing TIMING = new Timing(Duration.ofMillis(5), Duration.ofSeconds(1));

  private final FakeAddressNode node = new FakeAddressNode();
  private FloatingAddressAgent agent = newAgent(TIMING);

  private FloatingAddressAgent newAgent(Timing timing) {
    return new FloatingAddressAgent(node, node, MoveHooks.NONE, () -> {}, timing);
  }

  @AfterEach
  void close() {
    agent.close();
  }

  private void assign(NodeNetworks networks) {
    agent.assign(networks);
    agent.guard(node).reconcile(networks);
  }

  private void hold(NodeNetworks networks) {
    node.holding = true;
    assign(networks);
    awaitReport(Readiness.READY);
  }

  private void awaitReport(Readiness readiness) {
    waitUntil(() ->
        agent.statuses().orElse(List.of()).stream().anyMatch(it -> it.readiness() == readiness));
  }

  private void awaitPasses() {
    int target = node.passes.get() + 3 * CheckState.FAILURE_THRESHOLD;
    waitUntil(() -> node.passes.get() >= target);
  }

  private static void waitUntil(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(5)).until(condition);
  }

  @Test
  void restartedDaemonChangesNothingUntilItsChecksHaveResults() {
    node.responders = Set.of(FakeAddressNode.PEER_MAC);
    agent.guard(node).restore(networks(SERVING));
    awaitPasses();
    assertThat(agent.statuses()).isEmpty();

    agent.guard(node).reconcile(networks(SERVING));
    awaitReport(Readiness.READY);
    assertThat(node.history()).containsExactly(Readiness.READY);
  }

  @Test
  void restartedDaemonActsOnAFailureWithoutAManager() {
    node.holding = true;
    node.proxyResponds = false;
    agent.guard(node).restore(networks(SERVING));
    waitUntil(() -> !node.holding);
  }

  @Test
  void heldAddressIsListedForTheMetrics() {
    assertThat(agent.holdings()).isEmpty();
    node.holding = true;
    hold(networks(SERVING));
    assertThat(agent.holdings().values()).containsExactly(true);
  }

  @Test
  void nodeIsNotAStandbyUntilItHasJoinedTheElection() {
    node.joined = false;
    assign(networks());
    waitUntil(() -> node.history().contains(Readiness.READY));
    awaitPasses();
    awaitReport(Readiness.UNABLE);
    node.joined = true;
    awaitReport(Readiness.READY);
  }

  @Test
  void nodeThatCannotConfigureTheAddressReportsWhy() {
    hold(networks());
    node.error = Optional.of("IPv6 is disabled");
    awaitReport(Readiness.UNABLE);
    assertThat(agent.statuses().orElseThrow().getFirst().problem())
        .isEqualTo(ReasonCode.ADDRESS_NETWORK_FAILED.of("IPv6 is disabled"));
  }

  @Test
  void lastingErrorWithdrawsTheReport() {
    hold(networks());
    node.unreadable = true;
    waitUntil(() -> agent.statuses().equals(Optional.of(List.<FloatingAddressStatus>of())));
  }

  @Test
  void lostOrOutdatedCacheRemovesNothing() {
    node.holding = true;
    agent.guard(node).restore(networks().withFloatingAddresses(List.of()));
    agent.awaitHandover();
    assertThat(node.applied).isEmpty();

    hold(networks(SERVING));
    assertThat(node.history()).containsExactly(Readiness.READY);
  }

  @Test
  void nodeWithoutAddressesOnlyCleansUpOnce() {
    for (int i = 0; i < 2; i++) {
      assign(networks().withFloatingAddresses(List.of()));
      agent.awaitHandover();
    }
    assertThat(node.applied).containsExactly(List.of());
  }

  @Test
  void bootedNodeWithoutAManagerWaitsUntilNoMachineResponds() {
    node.rebooted = true;
    node.responders = Set.of(FakeAddressNode.PEER_MAC);
    agent.guard(node).restore(networks());
    agent.guard(node).reconcile(networks());
    awaitReport(Readiness.UNABLE);

    node.responders = Set.of();
    awaitReport(Readiness.READY);
  }

  @Test
  void holderStaysReadyFromTheFirstRouteToTheRemovalOfTheLast() {
    hold(networks());
    for (NodeNetworks step :
        List.of(
            networks(STARTING),
            networks(SERVING),
            networks(SERVING, STARTING),
            networks(DRAINING, SERVING),
            networks())) {
      awaitPasses();
      assign(step);
    }
    awaitPasses();
    assertThat(node.history()).containsExactly(Readiness.READY);
  }

  @Test
  void firstProxyThatNeverStartsIsAFailure() {
    agent = newAgent(new Timing(TIMING.interval(), TIMING.interval()));
    node.holding = true;
    assign(networks());
    assign(networks(STARTING));
    waitUntil(() -> !node.holding);
  }

  @Test
  void proxyIsWithdrawnOnlyAfterTheHandover() {
    hold(networks(SERVING));
    assign(networks(DRAINING));
    assertThat(node.heldDuringUpdate).isFalse();
    awaitReport(Readiness.DEGRADED);
    assertThat(node.history())
        .containsExactly(Readiness.READY, Readiness.LEAVING, Readiness.DEGRADED);
  }

  @Test
  void handoverEndsAlthoughNoNodeTakesTheAddress() {
    agent = newAgent(new Timing(TIMING.interval(), Duration.ofMillis(100)));
    node.peerIsReady = false;
    hold(networks(SERVING));
    agent.handOver();
    awaitReport(Readiness.LEAVING);
  }

  @Test
  void deletedAddressIsReleasedBeforeItsTransport() {
    hold(networks(SERVING));
    assign(networks(SERVING).withFloatingAddresses(List.of()));
    assertThat(node.heldDuringUpdate).isFalse();
    assertThat(node.applied.getLast()).isEmpty();
    assertThat(agent.statuses()).contains(List.of());
  }

  @Test
  void holderDoesNotTakeAChangedAddressFromAForeignMachine() {
    hold(networks(SERVING));
    node.responders = Set.of("02:00:00:00:00:99");
    assign(
        networks(SERVING)
            .withFloatingAddresses(List.of(FakeAddressNode.ADDRESS.withAddress("10.0.0.8"))));
    awaitPasses();
    assertThat(
            node.applied.stream()
                .flatMap(List::stream)
                .filter(it -> it.address().equals("10.0.0.8"))
                .map(VrrpInstance::readiness))
        .containsOnly(Readiness.UNABLE);
  }

  @Test
  void failedDataPlaneDegradesTheNodeButAFailedApplicationNetworkDoesNot() {
    hold(networks(SERVING));
    failKernel(new PartialSyncException("overlap", Map.of(new Id(0, 77), "overlap"), null));
    awaitPasses();
    assertThat(node.history()).containsExactly(Readiness.READY);

    failKernel(new IllegalStateException("nft failed"));
    awaitReport(Readiness.DEGRADED);
  }

  private void failKernel(RuntimeException failure) {
    node.kernelFailure = failure;
    for (int i = 0; i < CheckState.FAILURE_THRESHOLD; i++) {
      assign(networks(SERVING));
    }
  }
}
