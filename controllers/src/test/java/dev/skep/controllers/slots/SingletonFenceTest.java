package dev.skep.controllers.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.gc.TaskGcController;
import dev.skep.controllers.task.EvictionController;
import dev.skep.controllers.task.RestartController;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that no new task of a singleton service starts while another task may still hold the lease.
 */
class SingletonFenceTest {
  private static final Duration LEASE = Duration.ofSeconds(20);

  /**
   * Time after which the lease is guaranteed to have expired: the lease duration, plus 10% for
   * clock drift, plus a safety margin.
   */
  private static final Duration FENCE_DURATION = Duration.ofSeconds(20 + 2 + 4);

  private static final SpecModifier SINGLETON =
      spec -> spec.withTask(spec.task().withIsolation(new IsolationPolicy(null, LEASE)));

  private final RestartController restart = new RestartController();
  private final TaskGcController taskGc = new TaskGcController();
  private final SlotId slot = new SlotId(Samples.id("db"), 1);
  private final ClusterFixture fixture =
      ClusterFixture.nodes("a", "b").service("db", 1, SINGLETON).tasks("db", "1 running@a");

  private Task oldTask() {
    return fixture.oldestTask("db", 1);
  }

  private Task replacement() {
    return fixture.newestTask("db", 1);
  }

  private void createReplacement() {
    fixture.reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.placeTask(replacement(), "b", TaskState.READY);
  }

  @Test
  void delaysReplacementOfTaskOnDownNodeUntilLeaseExpires() {
    fixture.node("a", Node.State.DOWN);
    createReplacement();
    fixture.reconcile(restart, slot);
    assertThat(fixture.waitReason(replacement().id()))
        .startsWith(
            "singleton: the previous task may still be running on node a; waiting until it is"
                + " reported stopped")
        .endsWith(fixture.now().plus(FENCE_DURATION).toString());

    fixture.advanceTime(FENCE_DURATION.minusMillis(1)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.advanceTime(Duration.ofMillis(1)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.RUNNING);
    assertThat(fixture.waitReason(replacement().id())).isEmpty();
  }

  @Test
  void replacementStartsOnceOldTaskIsReportedStopped() {
    fixture.node("a", Node.Availability.DRAIN).reconcile(new EvictionController(), slot.service());
    fixture.placeTask(replacement(), "b", TaskState.READY).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.reportTask(oldTask(), TaskState.SHUTDOWN).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void serviceThatBecomesASingletonIsScaledDownBeforeTasksAreReplaced() {
    fixture.service("web", 2).tasks("web", "1 failed@a", "2 failed@a");
    fixture.updateService("web", SpecModifier.replicas(1), SINGLETON);

    fixture.assertSettled(restart, new SlotId(Samples.id("web"), 1));
    fixture.assertSettled(restart, new SlotId(Samples.id("web"), 2));
  }

  @Test
  void orphanedTaskDoesNotCountAsStopped() {
    fixture.node("a", Node.State.DOWN);
    createReplacement();
    fixture.reportTask(oldTask(), TaskState.ORPHANED).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.advanceTime(FENCE_DURATION).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void leaderChangeRestartsWaitForLeaseExpiry() {
    fixture.node("a", Node.State.DOWN);
    createReplacement();
    fixture.advanceTime(FENCE_DURATION.minusSeconds(1)).newLeader();
    fixture.advanceTime(FENCE_DURATION.minusMillis(1)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.advanceTime(Duration.ofMillis(1)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void taskMarkedForRemovalIsKeptUntilLeaseExpires() {
    fixture
        .node("a", Node.State.DOWN)
        .apply(new Mutation.SetDesiredState(oldTask().id(), TaskState.REMOVE));
    assertThat(fixture.plan(taskGc, slot).mutations()).isEmpty();
    assertThat(fixture.plan(taskGc, slot).requeueAt()).contains(fixture.now().plus(FENCE_DURATION));
  }

  @Test
  void grantsLeaseOnlyToDesiredTaskOnRequestingNode() {
    Id a = Samples.id("a");
    Id task = oldTask().id();
    assertThat(SingletonFence.grantableLeases(fixture.state(), a, List.of(task)))
        .containsExactly(task);
    assertThat(SingletonFence.grantableLeases(fixture.state(), Samples.id("b"), List.of(task)))
        .as("leases granted to a different node")
        .isEmpty();
    assertThat(SingletonFence.grantableLeases(fixture.state(), a, List.of(Samples.id("unknown"))))
        .isEmpty();

    fixture.apply(new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));
    assertThat(SingletonFence.grantableLeases(fixture.state(), a, List.of(task))).isEmpty();
  }

  @Test
  void doesNotGrantLeaseToWaitingTask() {
    fixture.node("a", Node.State.DOWN);
    createReplacement();
    assertThat(
            SingletonFence.grantableLeases(
                fixture.state(), Samples.id("b"), List.of(replacement().id())))
        .isEmpty();
  }

  @Test
  void nonSingletonTaskDoesNotDelayReplacement() {
    ClusterFixture nonSingleton =
        ClusterFixture.nodes("a", "b").service("db", 1).tasks("db", "1 running@a");
    nonSingleton.updateService("db", SINGLETON).node("a", Node.State.DOWN).reconcile(restart, slot);
    assertThat(nonSingleton.newestTask("db", 1).desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void restartExtendsLeasesOnlyAfterTheUpgradeIsFinalized() {
    fixture.node("a", Node.Departure.Kind.RESTART);
    assertThat(grantedLease()).isEqualTo(LEASE);

    fixture.node("a", Node.State.READY).finalizeUpgrade();
    fixture.node("a", Node.Departure.Kind.RESTART).advanceTime(Duration.ofSeconds(5));
    assertThat(grantedLease()).hasSeconds(55);
    // A repeated announcement does not start the extension again.
    fixture.advanceTime(Duration.ofSeconds(45)).node("a", Node.Departure.Kind.RESTART);
    assertThat(grantedLease()).isEqualTo(LEASE);
  }

  @Test
  void extensionIsLimitedIfTheLeadersClockIsBehind() {
    fixture.finalizeUpgrade();
    fixture.node("a", Node.Departure.Kind.RESTART).advanceTime(Duration.ofHours(-1));

    assertThat(grantedLease()).isEqualTo(IsolationPolicy.RESTART_LEASE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replacementWaitsForExtendedLeaseEvenAfterTheNodeHasReturned(boolean election) {
    fixture.finalizeUpgrade();
    fixture
        .node("a", Node.Departure.Kind.RESTART)
        .node("a", Node.State.READY)
        .node("a", Node.State.DOWN);
    createReplacement();
    if (election) {
      fixture.advanceTime(Duration.ofHours(1)).newLeader();
    }

    fixture.advanceTime(Duration.ofSeconds(60 + 6 + 4).minusMillis(1)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.advanceTime(Duration.ofMillis(1)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.RUNNING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void extensionIsAssumedAfterARemovalOrARecovery(boolean removal) {
    fixture.finalizeUpgrade();
    Node a = fixture.node("a");
    fixture.apply(new Mutation.ReportNode(a.id(), a.status().withReconnectBy(fixture.now())));
    fixture.node("a", Node.State.DOWN);
    createReplacement();
    if (removal) {
      fixture.apply(new Mutation.Delete(Kind.NODE, a.id()));
    }

    fixture.advanceTime(IsolationPolicy.RESTART_LEASE).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.READY);
    fixture.advanceTime(Duration.ofSeconds(10)).reconcile(restart, slot);
    assertThat(replacement().desired()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void namesTheSingletonsThatAnOutageOfTheManagersStops() {
    fixture.service("web", 1).tasks("web", "1 running@a").service("idle", 0, SINGLETON);
    fixture.service("queue", 1, SINGLETON).tasks("queue", "1 running@b");

    assertThat(SingletonFence.describeHolders(fixture.state(), LEASE)).contains("db and 1 more");
    assertThat(SingletonFence.describeHolders(fixture.state(), LEASE.minusSeconds(1))).isEmpty();
  }

  private Duration grantedLease() {
    LeaseRequest request = new LeaseRequest(1, List.of(oldTask().id()));
    return SingletonFence.grant(fixture.state(), Samples.id("a"), request, fixture.now())
        .durationOf(LEASE);
  }
}
