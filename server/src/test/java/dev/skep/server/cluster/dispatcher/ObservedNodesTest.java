package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.controllers.Observations.HostProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ObservedNodesTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Id NODE = Samples.id("n");

  private Instant now = NOON;
  private final ObservedNodes observed = new ObservedNodes(() -> now);

  private Instant leaseExpiry() {
    return observed.observations().node(NODE).orElseThrow().leaseExpiry();
  }

  private void open() {
    observed.onSessionOpened(
        new Hello(NODE, Node.Description.unknown("n"), null),
        new FakeChannel(NODE, Node.Role.WORKER),
        LEASE);
  }

  @Test
  void heartbeatExtendsLease() {
    open();
    now = NOON.plusSeconds(2);
    observed.recordHeartbeat(NODE, new Heartbeat(0), LEASE);
    assertThat(leaseExpiry()).isEqualTo(now.plus(LEASE));
  }

  @Test
  void truncatingAnEngineErrorDoesNotSplitACharacter() {
    open();
    observed.recordHeartbeat(NODE, new Heartbeat(0, List.of(), "x" + "😀".repeat(500), 0), LEASE);
    assertThat(observed.observations().node(NODE).orElseThrow().engineOutage())
        .isNotNull()
        .satisfies(outage -> assertThat(outage.error()).doesNotContainPattern("\\p{Cs}"));
  }

  @Test
  void heartbeatReportsConflictingPorts() {
    open();
    List<Node.Port> conflicting = List.of(new Node.Port(Protocol.TCP, 80));
    observed.recordHeartbeat(NODE, new Heartbeat(0, conflicting, "", 0), LEASE);
    assertThat(observed.observations().node(NODE).orElseThrow().description().conflictingPorts())
        .isEqualTo(conflicting);
  }

  @Test
  void grantsRestartGracePeriodWhenSessionClosesBeforeLeaseExpiry() {
    open();
    now = NOON.plusSeconds(1);
    observed.onSessionClosed(NODE);
    assertThat(leaseExpiry()).isEqualTo(now.plus(ObservedNodes.RESTART_GRACE));
    assertThat(observed.observations().node(NODE).orElseThrow().connected()).isFalse();
  }

  @Test
  void doesNotExtendExpiredLeaseWhenSessionCloses() {
    open();
    now = NOON.plus(LEASE);
    observed.onSessionClosed(NODE);
    assertThat(leaseExpiry()).isEqualTo(NOON.plus(LEASE));
  }

  @Test
  void nodeIsAboutToConnectOnlyEarlyInATermAndBeforeItsFirstSession() {
    open();
    observed.onSessionClosed(NODE);
    assertThat(observed.isAboutToConnect(NODE)).isFalse();
    now = NOON.plusSeconds(60);
    observed.clear();
    assertThat(observed.isAboutToConnect(NODE)).isTrue();
    now = now.plus(ObservedNodes.DISCOVERY_PERIOD);
    assertThat(observed.isAboutToConnect(NODE)).isFalse();
  }

  private boolean needsProbe(Node node) {
    return observed.addressToProbe(node, Cluster.Spec.defaults()).isPresent();
  }

  @Test
  void probesHostOnlyWhileHeartbeatIsOverdue() {
    Node node = Samples.node("n");
    open();
    now = NOON.plusMillis(1_499);
    assertThat(needsProbe(node)).isFalse();
    now = NOON.plusMillis(1_500);
    assertThat(needsProbe(node)).isTrue();
    assertThat(needsProbe(node.withStatus(node.status().withState(Node.State.DOWN)))).isFalse();
    assertThat(needsProbe(node.withDescription(node.description().withRuntime("simulated"))))
        .isFalse();
    observed.recordHeartbeat(NODE, new Heartbeat(0), LEASE);
    assertThat(needsProbe(node)).isFalse();
  }

  @Test
  void failedPingCountsOnlyAfterReplySinceLastHeartbeat() {
    open();
    HostProbe failed = new HostProbe(NOON, false);
    observed.recordProbe(NODE, failed);
    assertThat(observed.observations().probe(NODE)).isEmpty();
    observed.recordProbe(NODE, new HostProbe(NOON, true));
    observed.recordProbe(NODE, failed);
    assertThat(observed.observations().probe(NODE)).contains(failed);
    now = NOON.plusSeconds(2);
    observed.recordHeartbeat(NODE, new Heartbeat(0), LEASE);
    assertThat(observed.observations().probe(NODE)).isEmpty();
  }

  private long appliedRevision(Node.State state) {
    Node member = Samples.node("n").withStatus(new Node.Status(state, "", ""));
    return observed.appliedNetworkRevision(Stream.of(member), any -> true);
  }

  @Test
  void waitsForAllPotentiallyLiveNodesToApplyNetworkRevision() {
    assertThat(appliedRevision(Node.State.READY))
        .as("ready node that has not connected to this leader")
        .isZero();
    assertThat(appliedRevision(Node.State.UNKNOWN))
        .as("node in unknown state that has not connected to this leader")
        .isZero();
    assertThat(appliedRevision(Node.State.DOWN)).isEqualTo(Long.MAX_VALUE);

    open();
    assertThat(appliedRevision(Node.State.READY)).isZero();
    observed.recordHeartbeat(NODE, new Heartbeat(7), LEASE);
    assertThat(appliedRevision(Node.State.READY)).isEqualTo(7);

    now = NOON.plus(LEASE);
    assertThat(appliedRevision(Node.State.READY))
        .as("node whose lease has expired")
        .isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void onlyTheFirstSessionOfANodeCountsAsAnArrival() {
    Instant[] time = {Instant.ofEpochSecond(100)};
    ObservedNodes nodes = new ObservedNodes(() -> time[0]);
    Hello hello = new Hello(NODE, Node.Description.unknown("n"), null);

    nodes.onSessionOpened(hello, new FakeChannel(NODE, Node.Role.WORKER), LEASE);
    time[0] = time[0].plusSeconds(5);
    nodes.onSessionOpened(hello, new FakeChannel(NODE, Node.Role.WORKER), LEASE);

    assertThat(nodes.observations().lastArrival()).isEqualTo(Instant.ofEpochSecond(100));
  }

  @Test
  void lateHelloDoesNotReplaceTheReportedVolumes() {
    VolumeInventory reported = VolumeInventory.of(List.of("data"), List.of());
    Hello late =
        new Hello(NODE, Node.Description.unknown("n").withVolumes(VolumeInventory.EMPTY), null);
    open();
    observed.updateDescription(NODE, old -> old.withVolumes(reported));

    observed.onSessionOpened(late, new FakeChannel(NODE, Node.Role.WORKER), LEASE);
    assertThat(observed.observations().node(NODE).orElseThrow().description().volumes())
        .isEqualTo(reported);

    now = NOON.plus(LEASE);
    observed.onSessionOpened(late, new FakeChannel(NODE, Node.Role.WORKER), LEASE);
    assertThat(observed.observations().node(NODE).orElseThrow().description().volumes())
        .isEqualTo(VolumeInventory.EMPTY);
  }
}
