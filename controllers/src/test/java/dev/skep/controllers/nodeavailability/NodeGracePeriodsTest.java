package dev.skep.controllers.nodeavailability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Departure.Kind;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.DepartureAck;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations.HostProbe;
import dev.skep.controllers.Observations.NodeObservation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how engine outages, silent daemons, clock skew and network problems affect a node. */
class NodeGracePeriodsTest {
  private static final NodeAvailabilityController AVAILABILITY = new NodeAvailabilityController();
  private static final Id NODE = Samples.id("a");
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final String ENGINE_ERROR = "engine unavailable: start the Docker Engine";

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a").newLeader().advanceTime(Duration.ofMinutes(1));
  private final Instant start = fixture.now();
  private NodeObservation observation =
      new NodeObservation(start.plus(LEASE), true, "10.0.0.1", fixture.node("a").description(), 0);

  /** Records a heartbeat at the given second, and returns the resulting state. */
  private Node.State heartbeatAt(int second, String engineError) {
    Instant time = start.plusSeconds(second);
    observation = observation.withLeaseExpiry(time.plus(LEASE)).withEngineError(engineError, time);
    return stateAt(second);
  }

  private Node.State stateAt(int second) {
    fixture.advanceTime(Duration.between(fixture.now(), start.plusSeconds(second)));
    fixture.observeNode("a", observation).reconcile(AVAILABILITY, NODE);
    fixture.assertSettled(AVAILABILITY, NODE);
    return fixture.node("a").status().state();
  }

  private String message() {
    return fixture.node("a").status().message();
  }

  private void probe(boolean reachable) {
    fixture.probeHost("a", new HostProbe(start, reachable));
  }

  @Test
  void nodeWithoutEngineGetsNoTasksAndIsDownAfterTenSeconds() {
    assertThat(heartbeatAt(0, ENGINE_ERROR)).isEqualTo(Node.State.DISCONNECTED);
    assertThat(heartbeatAt(9, ENGINE_ERROR)).isEqualTo(Node.State.DISCONNECTED);
    assertThat(stateAt(10)).isEqualTo(Node.State.DOWN);
    assertThat(message()).isEqualTo(ENGINE_ERROR);
    assertThat(fixture.events())
        .containsExactly("NodeDisconnected a: " + ENGINE_ERROR, "NodeDown a: " + ENGINE_ERROR);
    assertThat(heartbeatAt(60, "")).isEqualTo(Node.State.READY);
    assertThat(message()).isEmpty();
  }

  @Test
  void separateEngineRestartsDoNotAddUp() {
    heartbeatAt(0, ENGINE_ERROR);
    assertThat(heartbeatAt(9, "")).isEqualTo(Node.State.READY);
    heartbeatAt(10, ENGINE_ERROR);
    assertThat(heartbeatAt(19, ENGINE_ERROR)).isEqualTo(Node.State.DISCONNECTED);
  }

  @Test
  void downNodeStaysDownUntilItsEngineResponds() {
    fixture.node("a", Node.State.DOWN);
    assertThat(heartbeatAt(0, ENGINE_ERROR)).isEqualTo(Node.State.DOWN);
    assertThat(message()).isEqualTo(ENGINE_ERROR);
    observation = observation.withConnected(false);
    assertThat(stateAt(1)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void keepsStoredDescriptionDuringEngineOutage() {
    Node.Description stored = fixture.node("a").description();
    observation = observation.withDescription(Node.Description.unknown("a"));
    heartbeatAt(0, ENGINE_ERROR);
    assertThat(fixture.node("a").description()).isEqualTo(stored);
  }

  @Test
  void reachableHostGetsFifteenSeconds() {
    probe(true);
    assertThat(stateAt(3)).isEqualTo(Node.State.DISCONNECTED);
    assertThat(message()).isEqualTo("skepd is not responding, but its host is reachable");
    assertThat(stateAt(14)).isEqualTo(Node.State.DISCONNECTED);
    assertThat(stateAt(15)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void gracePeriodEndsWhenHostStopsReplying() {
    probe(true);
    assertThat(stateAt(5)).isEqualTo(Node.State.DISCONNECTED);
    probe(false);
    assertThat(stateAt(5)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void hostThatShutsDownGetsNoTimeForDaemonRestart() {
    observation = observation.withConnected(false).withLeaseExpiry(start.plusSeconds(10));
    assertThat(stateAt(3)).isEqualTo(Node.State.READY);
    probe(false);
    assertThat(stateAt(3)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void reachableHostGetsFifteenSecondsToFindNewLeader() {
    fixture.newLeader();
    probe(true);
    fixture.advanceTime(Duration.ofSeconds(14)).reconcile(AVAILABILITY, NODE);
    assertThat(fixture.node("a").evictsTasks()).isFalse();
    fixture.advanceTime(Duration.ofSeconds(1)).reconcile(AVAILABILITY, NODE);
    assertThat(fixture.node("a").evictsTasks()).isTrue();
  }

  private void reportNetwork(int second, Condition... conditions) {
    NodeNetworkStatus status = NodeNetworkStatus.healthy(1500).withConditions(List.of(conditions));
    observation = observation.withDescription(observation.description().withNetwork(status));
    heartbeatAt(second, "");
  }

  @Test
  void recordsEventsForNetworkConditionsAndKeepsNodeSchedulable() {
    reportNetwork(0, new Condition(Condition.Type.PEER_UNREACHABLE, "cannot reach b"));
    assertThat(fixture.node("a").acceptsTasks()).isTrue();
    reportNetwork(1, new Condition(Condition.Type.PEER_UNREACHABLE, "cannot reach b, c"));
    reportNetwork(2);
    assertThat(fixture.events())
        .containsExactly(
            "NetworkProblem a: cannot reach b",
            "NetworkProblem a: cannot reach b, c",
            "NetworkProblemResolved a: resolved: cannot reach b, c");
  }

  @Test
  void ignoresAPublicKeyWhileAnotherLiveNodeHasIt() {
    fixture.node("b", node -> node).reportNetwork("b", status -> status.withPublicKey("key"));
    NodeNetworkStatus copy = NodeNetworkStatus.healthy(1500).withPublicKey("key");
    observation = observation.withDescription(observation.description().withNetwork(copy));

    heartbeatAt(0, "");
    assertThat(fixture.node("a").description().network()).isEqualTo(copy.withPublicKey(""));

    fixture.node("b", Node.State.DOWN);
    heartbeatAt(1, "");
    assertThat(fixture.node("a").description().network()).isEqualTo(copy);
  }

  @Test
  void keepsNetworkConditionsUntilNewSessionReportsAndHidesThemWhileDown() {
    Condition condition = new Condition(Condition.Type.MTU_TOO_LARGE, "set the MTU to 1400");
    reportNetwork(0, condition);
    observation = observation.withDescription(observation.description().withNetwork(null));
    heartbeatAt(1, "");
    assertThat(fixture.node("a").networkConditions()).containsExactly(condition);

    assertThat(stateAt(10)).isEqualTo(Node.State.DOWN);
    assertThat(fixture.node("a").networkConditions()).isEmpty();
  }

  @Test
  void reportsTheBeginningAndEndOfDiskPressureOnce() {
    Node.Description healthy = observation.description();
    observation =
        observation.withDescription(
            healthy.withDiskPressure(new DiskPressure(DiskPressure.Content.STATE, true, 90)));
    heartbeatAt(0, "");
    heartbeatAt(1, "");
    observation = observation.withDescription(healthy);
    heartbeatAt(2, "");

    assertThat(fixture.state().history().entries().map(entry -> entry.event().reason()))
        .containsOnlyOnce("DiskPressure", "DiskPressureResolved");
  }

  @Test
  void reportsClockSkewOnceAndKeepsNodeSchedulable() {
    observation = observation.withClockSkewSeconds(-10_799);
    heartbeatAt(0, "");
    assertThat(message())
        .isEqualTo("clock is 3 h behind the cluster's time; check NTP on this host");
    assertThat(fixture.node("a").acceptsTasks()).isTrue();
    observation = observation.withClockSkewSeconds(45);
    heartbeatAt(1, "");
    assertThat(message()).startsWith("clock is 45 s ahead of");
    assertThat(fixture.events()).singleElement().asString().startsWith("ClockSkew a: ");
    observation = observation.withClockSkewSeconds(0);
    heartbeatAt(2, "");
    assertThat(message()).isEmpty();
  }

  @Test
  void plannedRestartGetsFiveMinutes() {
    fixture.put(fixture.node("a").withRestartAnnouncedAt(start));
    assertThat(stateAt(20)).isEqualTo(Node.State.DISCONNECTED);
    probe(true);
    assertThat(stateAt(299)).isEqualTo(Node.State.DISCONNECTED);
    assertThat(stateAt(300)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void restartThatNeverHappensDoesNotDelayALaterFailure() {
    fixture.put(fixture.node("a").withRestartAnnouncedAt(start));
    heartbeatAt(290, "");

    // The leader updates a manager that has become unreachable.
    fixture.put(fixture.node("a"));

    assertThat(stateAt(300)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void restartThatTheNodeAnnouncesChangesNothingIfItIsQuick() {
    Node.Status before = fixture.node("a").status();
    announce(Kind.RESTART);
    assertThat(heartbeatAt(0, "")).isEqualTo(Node.State.READY);
    assertThat(isComplete(Kind.RESTART)).isTrue();

    announce(null);
    heartbeatAt(2, "");
    assertThat(fixture.node("a").status()).isEqualTo(before);
    assertThat(fixture.events()).isEmpty();
  }

  @Test
  void restartThatTheNodeAnnouncesGetsFiveMinutesUnderAnyLeader() {
    announce(Kind.RESTART);
    heartbeatAt(0, "");
    fixture.newLeader().reconcile(AVAILABILITY, NODE);
    probe(true);

    fixture.advanceTime(Duration.ofSeconds(299)).reconcile(AVAILABILITY, NODE);
    assertThat(message()).isEqualTo("skepd is restarting as planned");
    fixture.advanceTime(Duration.ofSeconds(1)).reconcile(AVAILABILITY, NODE);
    assertThat(fixture.node("a").isDown()).isTrue();
    assertThat(fixture.node("a").status().departure()).isNull();
  }

  @Test
  void restartThatTheNodeAnnouncesDoesNotHideHostFailure() {
    announce(Kind.RESTART);
    heartbeatAt(0, "");
    probe(false);
    assertThat(stateAt(3)).isEqualTo(Node.State.DOWN);
  }

  @Test
  void nodeThatShutsDownIsDownWhenItsLastTaskHasStopped() {
    fixture.service("web", 1).tasks("web", "1 running@a");
    announce(Kind.SHUTDOWN);
    assertThat(heartbeatAt(0, "")).isEqualTo(Node.State.DISCONNECTED);
    assertThat(heartbeatAt(60, "")).isEqualTo(Node.State.DISCONNECTED);
    assertThat(fixture.node("a").evictsTasks()).isTrue();
    assertThat(isComplete(Kind.SHUTDOWN)).isFalse();

    fixture.reportTask(fixture.newestTask("web", 1), TaskState.SHUTDOWN);
    assertThat(heartbeatAt(61, "")).isEqualTo(Node.State.DOWN);
    assertThat(isComplete(Kind.SHUTDOWN)).isTrue();
    assertThat(fixture.events())
        .containsExactly(
            "NodeShuttingDown a: host is shutting down", "NodeDown a: host has shut down");
  }

  @Test
  void shutdownSurvivesAnElectionAndEndsIfTheNodeIsSilent() {
    fixture.service("web", 1).tasks("web", "1 running@a");
    announce(Kind.SHUTDOWN);
    heartbeatAt(0, "");

    fixture.newLeader().assertSettled(AVAILABILITY, NODE);
    fixture.advanceTime(LEASE.multipliedBy(3)).reconcile(AVAILABILITY, NODE);

    assertThat(fixture.node("a").isDown()).isTrue();
    assertThat(message()).isEqualTo("host has shut down");
  }

  @Test
  void rebootsAreNotFlappingAndKeepTheAvailability() {
    fixture.node("a", Node.Availability.PAUSE);
    for (int second = 0; second < 50; second += 10) {
      announce(Kind.SHUTDOWN);
      fixture
          .observeNode("a", observation.withLeaseExpiry(Instant.MAX))
          .reconcile(AVAILABILITY, NODE);
      assertThat(heartbeatAt(second, "")).isEqualTo(Node.State.DOWN);

      announce(null);
      assertThat(heartbeatAt(second + 1, ENGINE_ERROR)).isEqualTo(Node.State.DOWN);
      assertThat(heartbeatAt(second + 2, "")).isEqualTo(Node.State.READY);
      assertThat(fixture.node("a").status()).isEqualTo(Node.Status.ready("10.0.0.1", 0));
    }
    assertThat(fixture.node("a").availability()).isEqualTo(Node.Availability.PAUSE);
  }

  @Test
  void extensionOfLeasesEndsWhenOneLeaderHasSeenItExpire() {
    IsolationPolicy singleton = new IsolationPolicy(null, IsolationPolicy.DEFAULT_LEASE);
    fixture.service("db", 1, spec -> spec.withTask(spec.task().withIsolation(singleton)));
    fixture.tasks("db", "1 running@a").finalizeUpgrade();
    announce(Kind.RESTART);
    heartbeatAt(0, "");
    assertThat(DepartureAck.of(Kind.RESTART, fixture.node("a").status()))
        .isEqualTo(new DepartureAck(true, true));

    announce(null);
    heartbeatAt(99, ENGINE_ERROR);
    heartbeatAt(100, "");
    fixture.newLeader();
    heartbeatAt(219, "");
    assertThat(fixture.node("a").status().leasesExtendedAt()).isEqualTo(start);
    heartbeatAt(220, "");
    assertThat(fixture.node("a").status().leasesExtendedAt()).isNull();
  }

  private void announce(@Nullable Kind kind) {
    observation = observation.withDeparture(kind);
  }

  private boolean isComplete(Kind kind) {
    return DepartureAck.of(kind, fixture.node("a").status()).complete();
  }

  @Test
  void plannedRestartDoesNotHideHostFailure() {
    fixture.put(fixture.node("a").withRestartAnnouncedAt(start));
    probe(false);
    assertThat(stateAt(3)).isEqualTo(Node.State.DOWN);
  }
}
