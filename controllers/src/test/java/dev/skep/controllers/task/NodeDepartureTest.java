package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.forceUpdate;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.onFailure;
import static dev.skep.api.state.SpecModifier.restart;
import static dev.skep.api.state.SpecModifier.restartAttempts;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Departure.Kind;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.disruption.StopTime;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests what happens to the tasks of a node that announces a shutdown or a restart of skepd. */
class NodeDepartureTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration LEASE = IsolationPolicy.DEFAULT_LEASE;
  private static final SpecModifier SINGLETON =
      spec -> spec.withTask(spec.task().withIsolation(new IsolationPolicy(null, LEASE)));

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  private void runOnA(SpecModifier... modifiers) {
    fixture.service("web", 1, modifiers).tasks("web", "1 running@a");
  }

  /** Runs the controllers while no node reports anything. */
  private void runControllersAfter(Duration time) {
    fixture.advanceTime(time);
    for (int round = 0; round < 3; round++) {
      cluster.runControllers();
    }
  }

  private void reportStoppedWithHost(Task task) {
    Task.Status status =
        Task.Status.of(TaskState.SHUTDOWN, "").withCause(Task.StatusCause.INTERRUPTED);
    fixture.apply(new Mutation.ReportTask(task.id(), task.node(), status));
  }

  @Test
  void taskIsReplacedWithoutDelay() {
    runOnA();
    fixture.node("a", Kind.SHUTDOWN);
    cluster.settle();

    assertThat(fixture.tasks("web")).containsExactly("1 shutdown@a -> shutdown", "1 running@b");
    assertThat(fixture.events())
        .anyMatch(event -> event.contains("task web.1 was stopped by the shutdown of node a"));
  }

  @Test
  void shutdownNeitherUsesNorNeedsRestartAttempts() {
    runOnA(restartAttempts(1, Duration.ZERO));
    fixture.node("a", Kind.SHUTDOWN);
    cluster.settle();
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.FAILED);
    cluster.settleAfter(MINUTE);
    assertThat(cluster.running("web")).containsExactly("1@b");

    fixture.node("a", Node.State.READY).node("b", Kind.SHUTDOWN);
    cluster.settle();
    assertThat(cluster.running("web")).containsExactly("1@a");
  }

  @Test
  void taskStartsAgainWhateverItsRestartCondition() {
    runOnA(restart(Condition.NONE));
    fixture.node("a", Kind.SHUTDOWN);
    cluster.settleAfter(MINUTE);

    assertThat(fixture.tasks("web")).containsExactly("1 shutdown@a -> shutdown", "1 running@b");
  }

  @Test
  void startFirstTasksAreReplacedTogetherAndStopAfterTheOverlap() {
    fixture.service("web", 2, startFirst()).tasks("web", "1 running@a", "2 running@a");
    fixture.node("a", Kind.SHUTDOWN);
    runControllersAfter(Duration.ZERO);
    runControllersAfter(StopTime.URGENT.minus(SECOND));
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a", "1 assigned@b", "2 running@a", "2 assigned@b");

    fixture.reportTask(fixture.newestTask("web", 1), TaskState.RUNNING);
    runControllersAfter(Duration.ZERO);
    assertThat(cluster.running("web")).containsExactly("1@a -> shutdown", "1@b", "2@a");

    runControllersAfter(SECOND);
    assertThat(cluster.running("web")).contains("2@a -> shutdown");
  }

  @Test
  void lastReplicaServesUntilAnotherOneIsRunning() {
    fixture.service("web", 2).tasks("web", "1 running@a", "2 running@a");
    fixture.node("a", Kind.SHUTDOWN);
    runControllersAfter(Duration.ZERO);
    assertThat(cluster.running("web")).containsExactly("1@a", "2@a -> shutdown");

    fixture.reportTask(fixture.newestTask("web", 2), TaskState.RUNNING);
    runControllersAfter(SECOND);
    assertThat(cluster.running("web")).contains("1@a -> shutdown");
  }

  @Test
  void lastReplicaStopsAfterTheOverlap() {
    fixture.service("web", 2).tasks("web", "1 assigned@b", "2 running@a");
    fixture.node("a", Kind.SHUTDOWN);
    runControllersAfter(StopTime.URGENT.minus(SECOND));
    assertThat(cluster.running("web")).containsExactly("2@a");

    runControllersAfter(SECOND);
    assertThat(cluster.running("web")).containsExactly("2@a -> shutdown");
  }

  @Test
  void lastReplicaDoesNotWaitIfAllHostsShutDown() {
    fixture.service("web", 2).tasks("web", "1 running@a", "2 running@b");
    fixture.node("a", Kind.SHUTDOWN).node("b", Kind.SHUTDOWN);
    cluster.settle();

    assertThat(cluster.running("web")).isEmpty();
  }

  @Test
  void startFirstTaskDoesNotWaitForUnschedulableReplacement() {
    runOnA(startFirst(), constraints("node.hostname == a"));
    fixture.node("a", Kind.SHUTDOWN);
    cluster.settle();
    assertThat(fixture.tasks("web")).containsExactly("1 shutdown@a -> shutdown", "1 pending");

    fixture.node("a", Node.State.READY);
    cluster.settle();
    assertThat(cluster.running("web")).containsExactly("1@a");
  }

  @Test
  void pinnedTaskStopsAndStartsAgainAfterTheBoot() {
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, volume("data"), startFirst());
    cluster.settleAfter(MINUTE);

    fixture.node("a", Kind.SHUTDOWN);
    cluster.settleAfter(MINUTE);
    assertThat(cluster.running("db")).isEmpty();
    assertThat(cluster.waitReason("db"))
        .startsWith("waiting for volume data on node a, which is rebooting")
        .doesNotContain("skep ");

    fixture.node("a", Node.State.READY);
    cluster.settle();
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void globalTaskStopsAndStartsAgainAfterTheBoot() {
    fixture.service("web", 1, mode(new Mode.Global()));
    cluster.settle();

    fixture.node("a", Kind.SHUTDOWN);
    cluster.settle();
    assertThat(cluster.running("web")).containsExactly("b@b");

    fixture.node("a", Node.State.READY);
    cluster.settle();
    assertThat(cluster.running("web")).containsExactly("a@a", "b@b");
  }

  @Test
  void singletonStartsElsewhereAsSoonAsItHasStopped() {
    runOnA(SINGLETON);
    fixture.node("a", Kind.SHUTDOWN);
    runControllersAfter(Duration.ZERO);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 assigned@b -> ready");

    cluster.settle();
    assertThat(cluster.running("web")).containsExactly("1@b");
  }

  @Test
  void jobThatDoesNotFinishIsRetriedInsteadOfCountingAsCompleted() {
    fixture.service(
        "job", 1, mode(new Mode.ReplicatedJob(1, 1)), restartAttempts(2, Duration.ZERO));
    fixture.tasks("job", "0 failed@a -> shutdown", "0 running@a").node("a", Kind.SHUTDOWN);
    runControllersAfter(Duration.ZERO);
    runControllersAfter(StopTime.URGENT);
    cluster.settle();

    assertThat(fixture.tasks("job")).endsWith("0 shutdown@a -> shutdown", "0 complete@b");
  }

  @Test
  void taskThatStoppedWithItsHostIsReplacedWithoutRemainingAttempts() {
    fixture.service("web", 1, restart(Condition.ON_FAILURE), restartAttempts(1, Duration.ZERO));
    fixture.tasks("web", "1 failed@a -> shutdown", "1 running@a");

    reportStoppedWithHost(fixture.newestTask("web", 1));
    cluster.settleAfter(MINUTE);

    assertThat(cluster.running("web")).hasSize(1);
  }

  @Test
  void shutdownsDoNotFailAnUpdate() {
    runOnA(onFailure(FailureAction.PAUSE, 0));
    fixture.node("b", Node.Availability.PAUSE).updateService("web", forceUpdate());
    cluster.settle();

    reportStoppedWithHost(fixture.newestTask("web", 1));
    cluster.settle();
    fixture.node("b", Node.Availability.ACTIVE).node("a", Kind.SHUTDOWN);
    cluster.settleAfter(MINUTE);

    UpdateStatus update = Objects.requireNonNull(fixture.service("web").update());
    assertThat(update.isCompleted()).isTrue();
    assertThat(cluster.running("web")).containsExactly("1@b");
  }

  @Test
  void tasksStartAgainAfterAllNodesHaveShutDown() {
    runOnA();
    fixture.node("a", Kind.SHUTDOWN).node("b", Kind.SHUTDOWN);
    cluster.settle();
    assertThat(fixture.state().tasks()).noneMatch(Task::occupiesNode);

    fixture.node("b", Node.State.READY);
    cluster.settle();
    assertThat(cluster.running("web")).containsExactly("1@b");
  }

  @Test
  void restartOfDaemonKeepsTasks() {
    runOnA();
    fixture.node("a", Kind.RESTART);
    cluster.settleAfter(MINUTE);

    assertThat(fixture.tasks("web")).containsExactly("1 running@a");
  }

  @Test
  void singletonIsReplacedAfterTheFenceIfRestartOutlastsItsLease() {
    runOnA(SINGLETON);
    fixture.node("a", Kind.RESTART);
    runControllersAfter(LEASE.minus(SECOND));
    assertThat(fixture.tasks("web")).containsExactly("1 running@a");

    runControllersAfter(SECOND);
    runControllersAfter(LEASE);
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@a -> shutdown", "1 assigned@b -> ready");

    runControllersAfter(LEASE);
    assertThat(fixture.tasks("web")).endsWith("1 assigned@b");
  }

  @Test
  void singletonKeepsItsNodeUntilItsExtendedLeaseEnds() {
    runOnA(SINGLETON);
    fixture.finalizeUpgrade();
    fixture.node("a", Kind.RESTART);
    runControllersAfter(IsolationPolicy.RESTART_LEASE.minus(SECOND));
    assertThat(fixture.tasks("web")).containsExactly("1 running@a");

    runControllersAfter(SECOND);
    assertThat(fixture.tasks("web")).startsWith("1 running@a -> shutdown");
  }
}
