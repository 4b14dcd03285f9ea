package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.dependsOn;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.restart;
import static dev.skep.api.state.SpecModifier.restartAttempts;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.TaskCounts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that reboots, pauses and drains neither end nor repeat work silently. */
class InterruptedWorkTest {
  private static final Duration TIMEOUT = Cluster.Spec.DEFAULT_DRAIN_TIMEOUT;
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final SpecModifier NO_RETRIES = restart(Condition.NONE);
  private static final SpecModifier ONE_RETRY = restartAttempts(1, Duration.ZERO);
  private static final Dependency AWAITS_WORK =
      new Dependency("work", Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false);

  private final ClusterFixture fixture = ClusterFixture.nodes("a");
  private final VolumeCluster cluster = new VolumeCluster(fixture);

  /** The kinds of one-time work. */
  enum Work {
    TRIGGERED_JOB,
    REPLICATED_JOB,
    GLOBAL_JOB,
    AWAITED_SERVICE
  }

  /** Starts the service {@code work} on node a, and adds a spare node unless the job is global. */
  private Task start(Work work, SpecModifier policy) {
    switch (work) {
      case TRIGGERED_JOB -> {
        fixture.service(
            "work",
            1,
            mode(new Mode.ReplicatedJob(0, 0)),
            policy,
            spec -> spec.withJob(JobSpec.DEFAULTS));
        fixture.put(fixture.service("work").withJobHistory(JobHistory.EMPTY.enqueue(null)));
      }
      case REPLICATED_JOB -> fixture.service("work", 1, mode(new Mode.ReplicatedJob(1, 1)), policy);
      case GLOBAL_JOB -> fixture.service("work", 1, mode(new Mode.GlobalJob()), policy);
      case AWAITED_SERVICE ->
          fixture.service("work", 1, policy).service("app", 0, dependsOn(AWAITS_WORK));
    }
    runControllersAfter(Duration.ZERO);
    fixture.reportTask(tasks().getFirst(), TaskState.RUNNING);
    if (work != Work.GLOBAL_JOB) {
      fixture.node("b", node -> node);
    }
    return tasks().getFirst();
  }

  private List<Task> tasks() {
    return fixture.state().tasksOfService(fixture.service("work").id()).toList();
  }

  private Task current(Task task) {
    return fixture.state().task(task.id()).orElseThrow();
  }

  private void runControllersAfter(Duration time) {
    fixture.advanceTime(time);
    for (int round = 0; round < 4; round++) {
      cluster.runControllers();
    }
  }

  private void report(Task task, TaskState state, StatusCause cause, String error) {
    Task.Status status =
        Task.Status.of(state, "interrupted by a reboot of its host")
            .withCause(cause)
            .withError(error);
    fixture.apply(new Mutation.ReportTask(task.id(), task.node(), status));
    runControllersAfter(Duration.ZERO);
  }

  private HealthView health(String service) {
    return new ClusterHealth(fixture.state(), fixture.now()).of(fixture.service(service));
  }

  private JobHistory.Run run() {
    return fixture.service("work").jobHistoryOrEmpty().runs().getFirst();
  }

  @ParameterizedTest
  @EnumSource
  void drainLetsWorkFinish(Work work) {
    Task task = start(work, NO_RETRIES);
    fixture.node("a", Availability.DRAIN);
    runControllersAfter(Duration.ZERO);
    runControllersAfter(TIMEOUT.minus(SECOND));

    assertThat(current(task).shouldRun()).isTrue();
    assertThat(fixture.waitReason(task.id()))
        .isEqualTo(
            "node a is drained; the task can finish until 2026-01-01T12:04:00Z, and is then stopped");
    assertThat(fixture.events())
        .filteredOn(event -> event.startsWith("EvictionDeferred"))
        .hasSize(1);

    fixture.reportTask(task, TaskState.COMPLETE);
    runControllersAfter(MINUTE);

    assertThat(tasks()).extracting(Task::state).containsExactly(TaskState.COMPLETE);
    assertThat(fixture.waitReason(task.id())).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void workThatOutlastsDrainFailsAndIsNotRepeated(Work work) {
    fixture.settings(spec -> spec.withDrainTimeout(MINUTE));
    Task task = start(work, NO_RETRIES);
    fixture.node("a", Availability.DRAIN);
    runControllersAfter(Duration.ZERO);
    runControllersAfter(MINUTE);
    cluster.settle();
    fixture.node("a", Availability.ACTIVE);
    cluster.settleAfter(MINUTE);

    assertThat(tasks()).extracting(Task::id).containsExactly(task.id());
    assertThat(fixture.events())
        .anyMatch(event ->
            event.startsWith("TaskInterrupted") && event.endsWith("because node a is drained"));
    assertThat(health("work").is(HealthView.DEGRADED)).isTrue();
  }

  @Test
  void activatingTheNodeCancelsTheEviction() {
    Task task = start(Work.REPLICATED_JOB, NO_RETRIES);
    fixture.node("a", Availability.DRAIN);
    runControllersAfter(Duration.ZERO);
    fixture.node("a", Availability.ACTIVE);
    runControllersAfter(TIMEOUT);

    assertThat(current(task).shouldRun()).isTrue();
    assertThat(fixture.waitReason(task.id())).isEmpty();
  }

  @Test
  void historyShowsThatDrainUsedRetry() {
    start(Work.TRIGGERED_JOB, ONE_RETRY);
    fixture.node("a", Availability.DRAIN);
    runControllersAfter(Duration.ZERO);
    runControllersAfter(TIMEOUT);
    cluster.settle();

    assertThat(run().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(run().message()).startsWith("retried: ").endsWith("did not finish in time");
  }

  @ParameterizedTest
  @EnumSource
  void interruptedWorkWithoutRetriesFails(Work work) {
    report(start(work, NO_RETRIES), TaskState.FAILED, StatusCause.INTERRUPTED, "task: interrupted");
    cluster.settleAfter(MINUTE);

    assertThat(tasks()).hasSize(1);
    assertThat(health("work").is(HealthView.DEGRADED)).isTrue();
    assertThat(health("work").message()).contains("interrupted");
  }

  @ParameterizedTest
  @EnumSource(names = "AWAITED_SERVICE", mode = EnumSource.Mode.EXCLUDE)
  void interruptionUsesRetry(Work work) {
    report(start(work, ONE_RETRY), TaskState.FAILED, StatusCause.INTERRUPTED, "task: interrupted");
    runControllersAfter(MINUTE);
    Task retry = tasks().stream().filter(Task::shouldRun).findFirst().orElseThrow();

    report(retry, TaskState.FAILED, StatusCause.INTERRUPTED, "task: interrupted");
    cluster.settleAfter(MINUTE);

    assertThat(tasks()).hasSize(2).noneMatch(Task::shouldRun);
  }

  @ParameterizedTest
  @EnumSource
  void workWithoutRetriesIsNotRepeatedAfterItsNodeWasDown(Work work) {
    start(work, NO_RETRIES);
    fixture.node("a", Node.State.DOWN);
    cluster.settle();
    fixture.node("a", Node.State.READY);
    cluster.settleAfter(MINUTE);

    assertThat(tasks()).hasSize(1);
    assertThat(health("work").is(HealthView.DEGRADED)).isTrue();
  }

  @Test
  void completionIsNotOverwrittenByNodeThatHasForgottenIt() {
    Task task = start(Work.AWAITED_SERVICE, NO_RETRIES);
    fixture.reportTask(task, TaskState.COMPLETE).reportTask(task, TaskState.SHUTDOWN);

    assertThat(current(task).state()).isEqualTo(TaskState.COMPLETE);
  }

  @ParameterizedTest
  @EnumSource
  void pinnedServiceStartsAgainAfterReboot(Condition condition) {
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, volume("data"), restart(condition));
    cluster.settleAfter(MINUTE);

    report(fixture.newestTask("db", 1), TaskState.SHUTDOWN, StatusCause.INTERRUPTED, "");
    assertThat(health("db").is(HealthView.HEALTHY)).isFalse();
    cluster.settleAfter(MINUTE);

    assertThat(cluster.running("db")).containsExactly("1@a");
    assertThat(fixture.events())
        .anyMatch(event -> event.contains("db.1 was interrupted by a reboot of its host"));
  }

  @ParameterizedTest
  @EnumSource
  void serviceStartsAgainAfterPowerLoss(Condition condition) {
    fixture
        .service("web", 1, restart(condition))
        .tasks("web", "1 running@a")
        .node("b", node -> node);
    fixture.node("a", Node.State.DOWN);
    cluster.settle();

    assertThat(cluster.running("web")).contains("1@b");
  }

  @Test
  void pausedTaskIsKeptButIsNotHealthy() {
    fixture.service("web", 1).tasks("web", "1 running@a");
    Task task = fixture.newestTask("web", 1);

    report(task, TaskState.RUNNING, StatusCause.PAUSED, "");
    runControllersAfter(TIMEOUT);

    assertThat(fixture.tasks("web")).containsExactly("1 running@a");
    assertThat(health("web").reason()).isEqualTo("TaskPaused");
    assertThat(TaskCounts.of(fixture.state(), fixture.service("web")).running()).isZero();

    fixture.reportTask(task, TaskState.RUNNING);
    assertThat(health("web").is(HealthView.HEALTHY)).isTrue();
  }

  @Test
  void taskOnNodeThatIsAwaitedAfterRestoreIsNotHealthy() {
    fixture.service("web", 1).tasks("web", "1 running@a").advanceTime(MINUTE);
    Node.Status awaited = Node.Status.unknown().withReconnectBy(fixture.now().plus(TIMEOUT));
    fixture.apply(new Mutation.ReportNode(fixture.node("a").id(), awaited));

    assertThat(health("web").reason()).isEqualTo("NodeUnavailable");
    assertThat(TaskCounts.of(fixture.state(), fixture.service("web")).running()).isZero();
  }
}
