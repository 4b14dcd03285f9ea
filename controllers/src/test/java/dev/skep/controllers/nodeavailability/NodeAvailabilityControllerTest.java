package dev.skep.controllers.nodeavailability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests how a node's state is derived from its session and heartbeats. See
 * docs/internals/swarm-semantics.md#nodes.
 */
class NodeAvailabilityControllerTest {
  private static final NodeAvailabilityController AVAILABILITY = new NodeAvailabilityController();
  private static final Id NODE_A = Samples.id("a");
  private static final Duration LEASE = Cluster.Spec.defaults().lease();
  private static final Duration GRACE_PERIOD =
      LEASE.multipliedBy(NodeAvailabilityController.GRACE_LEASES);
  private static final Duration ONE_MILLI = Duration.ofMillis(1);
  private static final String ADDRESS = "10.0.0.1";

  /** Creates a cluster with one ready node and a leader that has just started observing. */
  private static ClusterFixture withNewLeader() {
    return ClusterFixture.nodes("a").newLeader();
  }

  /** Records a heartbeat from the node at the current time. */
  private static ClusterFixture heartbeat(ClusterFixture fixture) {
    Node.Description description = fixture.node("a").description();
    return fixture.observeNode("a", observation(fixture.now().plus(LEASE), ADDRESS, description));
  }

  private static NodeObservation observation(
      Instant leaseExpiry, String address, Node.Description description) {
    return new NodeObservation(leaseExpiry, true, address, description, 0);
  }

  /** Returns the node's status without its outage history. */
  private static Node.Status status(ClusterFixture fixture) {
    Node.Status full = fixture.node("a").status();
    return new Node.Status(full.state(), full.message(), full.address());
  }

  @Test
  void planIsEmptyWhenConvergedAndRequeuesAtLeaseExpiry() {
    ClusterFixture fixture = heartbeat(withNewLeader());
    assertThat(fixture.plan(AVAILABILITY, NODE_A))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(LEASE)));
  }

  @Test
  void nodeIsDownWhenLeaseExpires() {
    ClusterFixture fixture = heartbeat(withNewLeader());
    fixture.advanceTime(LEASE.minus(ONE_MILLI)).assertSettled(AVAILABILITY, NODE_A);

    Plan plan = fixture.advanceTime(ONE_MILLI).plan(AVAILABILITY, NODE_A);

    Node.Status down = new Node.Status(Node.State.DOWN, "heartbeat failure", ADDRESS);
    assertThat(plan.mutations()).startsWith(new Mutation.ReportNode(NODE_A, down));
    assertThat(fixture.commit(plan).events()).containsExactly("NodeDown a: heartbeat failure");
    assertThat(fixture.plan(AVAILABILITY, NODE_A)).isEqualTo(Plan.empty());
  }

  @Test
  void defaultLeaseIsThreeHeartbeatPeriods() {
    assertThat(LEASE).isEqualTo(Cluster.Spec.defaults().heartbeatPeriod().multipliedBy(3));
  }

  @ParameterizedTest
  @EnumSource(
      value = Node.State.class,
      names = {"READY", "DISCONNECTED"})
  void nodeIsUnknownAfterLeaderChange(Node.State before) {
    ClusterFixture fixture = ClusterFixture.nodes("a").node("a", before).newLeader();

    Plan plan = fixture.plan(AVAILABILITY, NODE_A);

    assertThat(plan.requeueAt()).contains(fixture.now().plus(GRACE_PERIOD));
    assertThat(status(fixture.commit(plan)))
        .isEqualTo(
            new Node.Status(
                Node.State.UNKNOWN,
                "Node moved to \"unknown\" state due to leadership change in cluster",
                ADDRESS));
    fixture.assertSettled(AVAILABILITY, NODE_A);
  }

  @Test
  void downNodeStaysDownAfterLeaderChange() {
    ClusterFixture fixture = ClusterFixture.nodes("a").node("a", Node.State.DOWN).newLeader();
    assertThat(fixture.plan(AVAILABILITY, NODE_A)).isEqualTo(Plan.empty());
  }

  private static ClusterFixture awaitedAfterRestore(Duration timeout) {
    ClusterFixture fixture = withNewLeader();
    Node.Status awaited = Node.Status.unknown().withReconnectBy(fixture.now().plus(timeout));
    return fixture.apply(new Mutation.ReportNode(NODE_A, awaited));
  }

  @Test
  void awaitedNodeIsDownOnlyAfterItsReconnectDeadline() {
    ClusterFixture fixture = awaitedAfterRestore(Duration.ofHours(1));
    fixture.advanceTime(Duration.ofHours(1).minus(ONE_MILLI)).assertSettled(AVAILABILITY, NODE_A);

    fixture.advanceTime(ONE_MILLI).reconcile(AVAILABILITY, NODE_A);

    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
    assertThat(fixture.node("a").status().reconnectBy())
        .as("its volumes are still unknown")
        .isNotNull();
  }

  @Test
  void nodeThatReconnectsIsAwaitedUntilItHasListedItsVolumes() {
    ClusterFixture fixture = awaitedAfterRestore(Duration.ofHours(1));
    Node.Description unlisted = fixture.node("a").description().withVolumes(null);
    VolumeInventory later = VolumeInventory.of(List.of("data"), List.of());
    fixture.apply(new Mutation.DescribeNode(NODE_A, unlisted.withVolumes(VolumeInventory.EMPTY)));

    fixture
        .observeNode("a", observation(fixture.now().plus(LEASE), ADDRESS, unlisted))
        .reconcile(AVAILABILITY, NODE_A);

    assertThat(fixture.node("a").isAwaited()).isTrue();
    assertThat(fixture.node("a").acceptsTasks()).isFalse();
    assertThat(status(fixture).message()).contains("has not listed its volumes");

    fixture
        .observeNode(
            "a", observation(fixture.now().plus(LEASE), ADDRESS, unlisted.withVolumes(later)))
        .reconcile(AVAILABILITY, NODE_A);

    assertThat(status(fixture).reconnectBy()).isNull();
    assertThat(fixture.node("a").description().volumes()).isEqualTo(later);
  }

  @Test
  void nodeThatReconnectsIsNoLongerAwaited() {
    ClusterFixture fixture =
        heartbeat(awaitedAfterRestore(Duration.ofHours(1))).reconcile(AVAILABILITY, NODE_A);

    assertThat(fixture.node("a").acceptsTasks()).isTrue();
    assertThat(fixture.node("a").status().reconnectBy()).isNull();
  }

  @Test
  void unknownNodeIsDownIfItDoesNotReportWithinGracePeriod() {
    ClusterFixture fixture = withNewLeader().reconcile(AVAILABILITY, NODE_A);
    fixture.advanceTime(GRACE_PERIOD.minus(ONE_MILLI)).assertSettled(AVAILABILITY, NODE_A);

    fixture.advanceTime(ONE_MILLI).reconcile(AVAILABILITY, NODE_A);

    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
    assertThat(status(fixture).message())
        .isEqualTo("heartbeat failure for node in \"unknown\" state");
  }

  @Test
  void gracePeriodContinuesWhileOtherNodesAreReconnecting() {
    ClusterFixture fixture = withNewLeader().reconcile(AVAILABILITY, NODE_A);
    for (int i = 0; i < 10; i++) {
      fixture.advanceTime(LEASE).observeArrival().assertSettled(AVAILABILITY, NODE_A);
    }

    fixture.advanceTime(LEASE.multipliedBy(2)).reconcile(AVAILABILITY, NODE_A);

    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
  }

  @Test
  void reconnectingNodesExtendTheGracePeriodToAtMostFiveMinutes() {
    ClusterFixture fixture = withNewLeader().reconcile(AVAILABILITY, NODE_A);

    fixture.advanceTime(Duration.ofMinutes(5)).observeArrival().reconcile(AVAILABILITY, NODE_A);

    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
  }

  @Test
  void nodeIsUnknownIfLeaderObservedOnlyPartOfExpiredLease() {
    ClusterFixture fixture = withNewLeader();
    Node.Description description = fixture.node("a").description();
    fixture.observeNode("a", observation(fixture.now().plus(ONE_MILLI), ADDRESS, description));
    fixture.assertSettled(AVAILABILITY, NODE_A);
    fixture.advanceTime(ONE_MILLI).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture).state()).isEqualTo(Node.State.UNKNOWN);
  }

  @Test
  void nodeIsUnknownIfLeaseExpiredBeforeLeaderStartedObserving() {
    ClusterFixture fixture = heartbeat(withNewLeader()).advanceTime(LEASE.plus(ONE_MILLI));
    Node.Description description = fixture.node("a").description();
    fixture
        .newLeader()
        .observeNode("a", observation(fixture.now().minus(ONE_MILLI), ADDRESS, description));
    fixture.reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture).state()).isEqualTo(Node.State.UNKNOWN);
  }

  @ParameterizedTest
  @EnumSource(value = Node.State.class, names = "READY", mode = EnumSource.Mode.EXCLUDE)
  void nodeBecomesReadyOnHeartbeat(Node.State before) {
    ClusterFixture fixture =
        heartbeat(withNewLeader().node("a", before)).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture)).isEqualTo(new Node.Status(Node.State.READY, "", ADDRESS));
    assertThat(fixture.events())
        .containsExactly("NodeReady a: node is ready, connected from 10.0.0.1");
    fixture.assertSettled(AVAILABILITY, NODE_A);
  }

  @Test
  void storesChangedNodeDescriptionAndAddressButKeepsTheHostname() {
    Node.Description description =
        Node.Description.unknown("renamed").withVolumes(VolumeInventory.EMPTY);
    ClusterFixture fixture = withNewLeader();
    fixture.observeNode("a", observation(fixture.now().plus(LEASE), "10.0.0.9", description));

    Plan plan = fixture.plan(AVAILABILITY, NODE_A);

    Node.Status moved = new Node.Status(Node.State.READY, "", "10.0.0.9");
    assertThat(plan.mutations())
        .containsExactly(
            new Mutation.DescribeNode(NODE_A, description.withHostname("a")),
            new Mutation.ReportNode(NODE_A, moved));
    fixture.commit(plan).assertSettled(AVAILABILITY, NODE_A);
  }

  @Test
  void gracePeriodOfNewNodeStartsWhenItJoins() {
    ClusterFixture fixture = ClusterFixture.nodes().newLeader().advanceTime(GRACE_PERIOD);
    fixture.node("a", node -> node.withStatus(Node.Status.unknown()));
    assertThat(fixture.plan(AVAILABILITY, NODE_A))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(GRACE_PERIOD)));
    fixture.advanceTime(GRACE_PERIOD).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
  }

  @ParameterizedTest(name = "heartbeat period {0} s, {1} missed heartbeats: grace period {2} s")
  @CsvSource({"1, 3, 9", "5, 3, 45", "2, 2, 12"})
  void gracePeriodFollowsHeartbeatSettings(long period, int missed, long graceSeconds) {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").settings(settings -> withHeartbeats(settings, period, missed));
    fixture.newLeader();
    assertThat(fixture.plan(AVAILABILITY, NODE_A).requeueAt())
        .contains(fixture.now().plusSeconds(graceSeconds));
  }

  private static Cluster.Spec withHeartbeats(Cluster.Spec spec, long period, int missed) {
    return spec.withHeartbeatPeriod(Duration.ofSeconds(period)).withMissedHeartbeats(missed);
  }

  @Test
  void reconcilesNodeOnObservationOrChange() {
    ClusterFixture fixture = withNewLeader();
    Node node = fixture.node("a");
    assertThat(AVAILABILITY.affectedByObservation(NODE_A)).containsExactly(NODE_A);
    assertThat(AVAILABILITY.affectedKeys(new Change.Created(node), fixture.state()))
        .containsExactly(NODE_A);
    assertThat(AVAILABILITY.affectedKeys(new Change.Updated(node, node), fixture.state()))
        .containsExactly(NODE_A);
  }

  /** Simulates the given number of node outages and recoveries, one minute apart. */
  private static ClusterFixture flap(ClusterFixture fixture, int times) {
    for (int n = 0; n < times; n++) {
      fixture.advanceTime(Duration.ofMinutes(1)).reconcile(AVAILABILITY, NODE_A);
      assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
      heartbeat(fixture);
      fixture.reconcile(AVAILABILITY, NODE_A);
    }
    return fixture;
  }

  /** Unlike skep, Swarm assigns tasks to a flapping node every time it reconnects. */
  @ParameterizedTest(name = "after {0} outages: {1} s")
  @CsvSource({"0, 0", "1, 0", "2, 0", "3, 10", "4, 20", "5, 40", "6, 60", "7, 60"})
  void holdDownIncreasesWithEachOutageOfFlappingNode(int outages, long seconds) {
    ClusterFixture fixture = flap(heartbeat(withNewLeader()), outages);
    assertThat(fixture.node("a").acceptsTasks()).isEqualTo(seconds == 0);
    assertThat(status(fixture).state()).isEqualTo(Node.State.READY);
    if (seconds > 0) {
      assertThat(status(fixture).message())
          .startsWith(
              "node is flapping; no new tasks until it has been connected for "
                  + seconds
                  + " s (down ");
      heartbeat(fixture.advanceTime(Duration.ofSeconds(seconds).minus(ONE_MILLI)));
      fixture.assertSettled(AVAILABILITY, NODE_A);
      fixture.advanceTime(ONE_MILLI).reconcile(AVAILABILITY, NODE_A);
      assertThat(fixture.node("a").acceptsTasks()).isTrue();
      assertThat(status(fixture).message()).isEmpty();
    }
  }

  @Test
  void requeuesFlappingNodeAtEndOfHoldDown() {
    ClusterFixture fixture = flap(heartbeat(withNewLeader()), 3);
    fixture.observeNode(
        "a", observation(fixture.now().plusSeconds(60), ADDRESS, fixture.node("a").description()));
    assertThat(fixture.plan(AVAILABILITY, NODE_A))
        .isEqualTo(Plan.requeueAt(fixture.now().plusSeconds(10)));
  }

  @Test
  void ignoresOutagesOutsideFlapWindow() {
    ClusterFixture fixture = flap(heartbeat(withNewLeader()), 2).advanceTime(FlapDamping.WINDOW);
    assertThat(flap(fixture, 1).node("a").acceptsTasks()).isTrue();
  }

  @Test
  void leaderChangeDoesNotExtendHoldDown() {
    ClusterFixture fixture = flap(heartbeat(withNewLeader()), 3);
    fixture.newLeader().reconcile(AVAILABILITY, NODE_A);
    heartbeat(fixture.advanceTime(Duration.ofSeconds(4)));
    fixture.reconcile(AVAILABILITY, NODE_A);
    assertThat(fixture.node("a").acceptsTasks()).isFalse();
    heartbeat(fixture.advanceTime(Duration.ofSeconds(6)));
    assertThat(fixture.reconcile(AVAILABILITY, NODE_A).node("a").acceptsTasks()).isTrue();
  }

  @Test
  void marksNodeDisconnectedThenDownAfterSessionCloses() {
    ClusterFixture fixture = heartbeat(withNewLeader().advanceTime(GRACE_PERIOD));
    Instant end = fixture.now().plus(LEASE);
    Node.Description description = fixture.node("a").description();
    fixture.observeNode("a", new NodeObservation(end, false, ADDRESS, description, 0));
    assertThat(fixture.plan(AVAILABILITY, NODE_A))
        .isEqualTo(Plan.requeueAt(end.minus(LEASE.dividedBy(2))));

    fixture.advanceTime(LEASE.dividedBy(2)).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture))
        .isEqualTo(
            new Node.Status(
                Node.State.DISCONNECTED, "node is currently trying to find new manager", ADDRESS));
    assertThat(fixture.node("a").acceptsTasks()).isFalse();
    assertThat(fixture.node("a").evictsTasks()).isFalse();
    fixture.assertSettled(AVAILABILITY, NODE_A);

    fixture.advanceTime(LEASE.dividedBy(2)).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
  }

  @Test
  void nodeWithClosedSessionGetsFullGracePeriodAfterLeaderChange() {
    ClusterFixture fixture = withNewLeader();
    Node.Description description = fixture.node("a").description();
    fixture.observeNode("a", new NodeObservation(fixture.now(), false, ADDRESS, description, 0));

    fixture.advanceTime(GRACE_PERIOD.minus(ONE_MILLI)).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture).state()).isEqualTo(Node.State.UNKNOWN);

    fixture.advanceTime(ONE_MILLI).reconcile(AVAILABILITY, NODE_A);
    assertThat(status(fixture).state()).isEqualTo(Node.State.DOWN);
  }

  @Test
  void downNodeStaysDownIfItsNewSessionCloses() {
    ClusterFixture fixture = withNewLeader().node("a", Node.State.DOWN);
    Instant end = fixture.now().plus(LEASE.dividedBy(2));
    Node.Description description = fixture.node("a").description();
    fixture.observeNode("a", new NodeObservation(end, false, ADDRESS, description, 0));
    assertThat(fixture.plan(AVAILABILITY, NODE_A)).isEqualTo(Plan.requeueAt(end));
  }
}
