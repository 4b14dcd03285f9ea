package dev.skep.controllers.health;

import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.ingressPort;
import static dev.skep.api.state.SpecModifier.mode;
import static dev.skep.api.state.SpecModifier.ports;
import static dev.skep.api.state.SpecModifier.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.network.AllocationController;
import dev.skep.controllers.service.ReplicatedServiceController;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServiceProgressTest {
  private static final Reason NO_NODE = ReasonCode.NO_SUITABLE_NODE.of("", "");
  private static final Reason DEPENDENCY =
      ReasonCode.DEPENDENCIES_UNMET.of("").causedBy(ReasonCode.DEPENDENCY_MISSING.of("db"));

  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b", "c");

  private void web(long replicas, String... tasks) {
    cluster.service("web", replicas).tasks("web", tasks);
  }

  private void web(Mode mode, String... tasks) {
    cluster.service("web", 1, mode(mode)).tasks("web", tasks);
  }

  /** Starts an update, and creates tasks with the new spec. */
  private void update(String... tasks) {
    cluster.updateService("web", image("web:2")).tasks("web", tasks);
  }

  private ProgressView progress() {
    return progress(Optional.empty());
  }

  private ProgressView progress(Optional<ChangeOutcome> change) {
    return ServiceProgress.of(
        cluster.state(),
        cluster.service("web"),
        change,
        false,
        task ->
            RecordMapper.read(
                RecordMapper.toTree(Map.of("id", task.id().toString())), TaskView.class));
  }

  private ProgressView progress(ChangeOutcome.State state, Reason reason) {
    return progress(Optional.of(new ChangeOutcome(state, reason.message(), true, reason)));
  }

  private List<String> slots() {
    return progress().slots().stream()
        .map(slot -> (slot.label() + " " + slot.state() + " " + slot.detail()).strip())
        .toList();
  }

  private Task newest(int slot) {
    return cluster.newestTask("web", slot);
  }

  private void report(Task task, Task.Status status) {
    cluster.apply(new Mutation.ReportTask(task.id(), task.node(), status));
  }

  private void fail(Task task, String error) {
    end(task, Task.Status.of(TaskState.FAILED, "").withError(error));
  }

  private void end(Task task, Task.Status status) {
    report(task, status);
    cluster.apply(new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN));
  }

  private void waitFor(Id object, Reason reason) {
    Kind kind = cluster.state().task(object).isPresent() ? Kind.TASK : Kind.SERVICE;
    cluster.apply(new Mutation.SetWaitReason(kind, object, reason));
  }

  private void setUpdate(UpdateStatus update) {
    cluster.apply(new Mutation.ReportUpdate(cluster.service("web").id(), update));
  }

  @Test
  void globalServiceWithoutAnEligibleNodeHasNotConverged() {
    cluster.service(
        "web", 1, mode(new Mode.Global()), SpecModifier.constraints("node.hostname==x"));

    assertThat(progress().state()).isEqualTo(ProgressView.UNSCHEDULABLE);
    assertThat(progress().reason()).extracting(ReasonView::code).isEqualTo("NoEligibleNode");
  }

  @Test
  void taskWhoseVolumeIsBeingMovedIsStillStarting() {
    web(1, "1 pending");
    Reason moving = ReasonCode.VOLUME_MOVING.of("data", "a");
    cluster.apply(new Mutation.SetWaitReason(Kind.TASK, cluster.newestTask("web", 1).id(), moving));

    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
    assertThat(progress().idle()).isFalse();
  }

  @Test
  void countsRunningSlotsAndListsMissingSlotsAsEmpty() {
    web(3, "1 running@a", "4 preparing@b");
    assertThat(progress().done()).isOne();
    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
    assertThat(progress().message())
        .isEqualTo("1 out of 3 tasks are in the desired state; 2/3 is preparing");
    assertThat(slots()).containsExactly("1/3 running a", "2/3 preparing", "3/3");
  }

  @Test
  void omitsExcessTasksDuringScaleDown() {
    web(1, "1 running@a", "2 running@b");
    assertThat(progress().done()).isOne();
    assertThat(slots()).containsExactly("1/1 running a");
  }

  @Test
  void ignoresTasksBeingRemoved() {
    web(1, "1 running@a -> remove", "2 running@b");
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
    assertThat(progress().monitorMillis()).isEqualTo(5_000);
    assertThat(slots()).containsExactly("1/1 running b");
  }

  @Test
  void ignoresTaskWithOutdatedSpec() {
    web(1, "1 running@a");
    update();
    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
    assertThat(progress().message()).endsWith("1/1 has no task yet");
  }

  @Test
  void taskOnDownNodeIsNotDone() {
    web(2, "1 running@a", "2 running@b");
    cluster.node("b", Node.State.DOWN);
    assertThat(progress().done()).isOne();
    assertThat(TaskCounts.of(cluster.state(), cluster.service("web")))
        .isEqualTo(new TaskCounts(1, 2, 0));
  }

  @Test
  void showsPreviousFailureWhileReplacementStarts() {
    web(1, "1 running@a");
    Task failed = newest(1);
    fail(failed, "task: non-zero exit (3)");
    cluster.tasks("web", "1 ready@a -> ready");
    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
    assertThat(slots()).containsExactly("1/1 ready task: non-zero exit (3)");
    assertThat(progress().failures())
        .map(failure -> failure.task().id())
        .containsExactly(failed.id().toString());
  }

  @Test
  void slotWithoutReplacementIsStuck() {
    web(1, "1 running@a");
    fail(newest(1), "exit (1)");
    assertThat(progress().state()).isEqualTo(ProgressView.STUCK);
    assertThat(progress().message())
        .isEqualTo(
            "0 out of 1 tasks are in the desired state; 1/1 is failed: exit (1)"
                + " (retry with 'skep service update --force web')");
  }

  @Test
  void completedSlotWithoutReplacementIsDone() {
    web(1, "1 complete@a -> shutdown");
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
  }

  /** An update that tolerates failures has finished, and the slot still runs its previous task. */
  @Test
  void slotAbandonedByUpdateIsStuck() {
    web(1, "1 running@a");
    update("1 failed@b -> shutdown");
    assertThat(progress().state()).isEqualTo(ProgressView.STUCK);
  }

  @Test
  void pendingHealthCheckIsProgressAndIsExplained() {
    String reason = "waiting for the health check: its command exited with code 1";
    web(1, "1 starting@a");
    report(
        newest(1),
        Task.Status.of(TaskState.STARTING, reason).withCause(StatusCause.HEALTH_CHECK_PENDING));
    assertThat(progress().idle()).isFalse();
    assertThat(progress().message()).endsWith("1/1 is starting: " + reason);
    assertThat(progress().failures()).hasSize(1);
  }

  @Test
  void rejectionLastsUntilReplacementRuns() {
    web(1, "1 preparing@a");
    end(
        newest(1),
        Task.Status.of(TaskState.REJECTED, "")
            .withError("no such user")
            .withCause(StatusCause.MISCONFIGURED));
    cluster.tasks("web", "1 preparing@b");
    assertThat(progress().state()).isEqualTo(ProgressView.REJECTED);
    assertThat(progress().message()).endsWith("1/1 is preparing: no such user");
    cluster.reportTask(newest(1), TaskState.RUNNING);
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
  }

  @Test
  void unschedulableServiceIsIdleOnceItsOtherTasksRun() {
    web(2, "1 preparing@a", "2 pending");
    waitFor(newest(2).id(), NO_NODE);
    assertThat(progress().state()).isEqualTo(ProgressView.UNSCHEDULABLE);
    assertThat(progress().message()).endsWith("2/2 is pending: no suitable node");
    assertThat(progress().idle()).isFalse();
    cluster.reportTask(newest(1), TaskState.RUNNING);
    assertThat(progress().idle()).isTrue();
  }

  @Test
  void slotsQueuedBehindUnschedulableTaskAreIdle() {
    web(3, "1 running@a -> shutdown", "2 running@b", "3 running@c");
    update("1 pending");
    waitFor(newest(1).id(), NO_NODE);
    assertThat(progress().state()).isEqualTo(ProgressView.UNSCHEDULABLE);
    assertThat(progress().idle()).isTrue();
    assertThat(progress().stopping()).isTrue();
  }

  @Test
  void updateWithoutSuitableNodeIsUnschedulable() {
    web(1, "1 running@a");
    update();
    Reason blocked = ReasonCode.REPLACEMENTS_UNSCHEDULABLE.of(1, 1).causedBy(NO_NODE);
    waitFor(cluster.service("web").id(), ReasonCode.UPDATE_WAITING.of().causedBy(blocked));
    assertThat(progress().state()).isEqualTo(ProgressView.UNSCHEDULABLE);
    assertThat(progress().message()).endsWith("keep running an earlier revision: no suitable node");
  }

  @Test
  void showsWaitReasonOfUpdateThatHasNotStarted() {
    web(1, "1 running@a");
    update();
    waitFor(cluster.service("web").id(), ReasonCode.UPDATE_WAITING.of().causedBy(DEPENDENCY));
    assertThat(progress().state()).isEqualTo(ProgressView.WAITING_FOR_DEPENDENCY);
    assertThat(progress().waitingOn()).startsWith("update: waiting for service db");
  }

  @Test
  void assignedTaskWaitsForDependency() {
    web(1, "1 ready@a -> ready");
    waitFor(newest(1).id(), DEPENDENCY);
    assertThat(progress().state()).isEqualTo(ProgressView.WAITING_FOR_DEPENDENCY);
    assertThat(progress().waitingOn()).isEmpty();
  }

  @Test
  void portConflictIsAWarningUnlessEveryNodeHasIt() {
    cluster.service("web", 1, ports(ingressPort(80, 80))).tasks("web", "1 running@a");
    occupyPort("b");
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
    assertThat(progress().warning()).startsWith("port 80/tcp is unavailable on b");
    occupyPort("a");
    occupyPort("c");
    assertThat(progress().state()).isEqualTo(ProgressView.PORT_UNAVAILABLE);
    assertThat(progress().message()).contains("on every node", "publish a different port");
  }

  @Test
  void unavailablePortNamesTheLimitOnOpenFiles() {
    cluster.service("web", 1, ports(ingressPort(80, 80))).tasks("web", "1 running@a");
    List<Condition> limit = List.of(new Condition(Condition.Type.OPEN_FILE_LIMIT, "limit"));
    for (String node : List.of("a", "b", "c")) {
      occupyPort(node);
      cluster.reportNetwork(node, status -> status.withConditions(limit));

      assertThat(progress().warning() + progress().message())
          .contains("limit on open files")
          .doesNotContain("process");
    }
    assertThat(progress().state()).isEqualTo(ProgressView.PORT_UNAVAILABLE);
  }

  private void occupyPort(String name) {
    List<Node.Port> ports = List.of(new Node.Port(Protocol.TCP, 80));
    Node node = cluster.node(name);
    cluster.apply(
        new Mutation.DescribeNode(node.id(), node.description().withConflictingPorts(ports)));
  }

  @Test
  void manualRollbackIsDoneWhenItsTasksRun() {
    web(1, "1 running@a");
    Id revision = cluster.service("web").revision();
    setUpdate(
        UpdateStatus.rollingBack(revision, cluster.now(), ReasonCode.ROLLBACK_REQUESTED.of()));
    assertThat(progress().rollback()).isEqualTo("manually requested rollback");
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
  }

  @Test
  void rollbackOfARoutedServiceIsDoneOnlyWhenItHasCompleted() {
    cluster.service("web", 1, it -> it.withRoutes(List.of(Route.of("web.test", 80))));
    cluster.reconcile(new ReplicatedServiceController(), cluster.service("web").id());
    cluster.reconcile(new AllocationController(), AllocationController.Scope.CLUSTER);
    cluster.placeTask(cluster.newestTask("web", 1), "a", TaskState.RUNNING);
    UpdateStatus rollback =
        UpdateStatus.updating(cluster.service("web").revision(), cluster.now(), 1)
            .withState(UpdateStatus.State.ROLLBACK_STARTED);
    cluster.apply(new Mutation.ReportUpdate(cluster.service("web").id(), rollback));
    assertThat(progress().state()).isEqualTo(ProgressView.MONITORING);

    cluster.apply(
        new Mutation.ReportUpdate(cluster.service("web").id(), rollback.completed(cluster.now())));
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
  }

  @Test
  void failedChangeIsInProgressUntilThePreviousVersionRuns() {
    web(1, "1 failed@b -> shutdown", "1 starting@a");
    UpdateStatus rollback =
        UpdateStatus.updating(cluster.service("web").revision(), cluster.now(), 1)
            .withState(UpdateStatus.State.ROLLBACK_STARTED);
    cluster.apply(new Mutation.ReportUpdate(cluster.service("web").id(), rollback));
    Reason reason = ReasonCode.UPDATE_ROLLED_BACK.of();
    assertThat(progress(ChangeOutcome.State.FAILED, reason).state())
        .isEqualTo(ProgressView.STARTING);

    Task restored = cluster.newestTask("web", 1);
    cluster.apply(
        new Mutation.ReportTask(
            restored.id(), restored.node(), restored.status().withState(TaskState.RUNNING)));
    assertThat(progress(ChangeOutcome.State.FAILED, reason).state())
        .isEqualTo(ProgressView.ROLLED_BACK);
  }

  /** The outcome of the change determines the state, not the current tasks of the service. */
  @Test
  void failedOrSupersededChangeIsNotDoneEvenIfTasksRun() {
    web(1, "1 failed@b -> shutdown", "1 running@a");
    String failed = cluster.oldestTask("web", 1).id().toString();
    Reason cause = ReasonCode.TASK_FAILED.of(failed, "");

    ProgressView rolledBack =
        progress(ChangeOutcome.State.FAILED, ReasonCode.UPDATE_ROLLED_BACK.of().causedBy(cause));
    assertThat(rolledBack.state()).isEqualTo(ProgressView.ROLLED_BACK);
    assertThat(rolledBack.failures()).map(failure -> failure.task().id()).containsExactly(failed);

    ProgressView paused =
        progress(ChangeOutcome.State.PAUSED, ReasonCode.UPDATE_PAUSED.of().causedBy(cause));
    assertThat(paused.state()).isEqualTo(ProgressView.FAILED);
    assertThat(paused.message()).endsWith(failed + " (retry with 'skep service update web')");

    ProgressView superseded =
        progress(Optional.of(new ChangeOutcome(ChangeOutcome.State.SUPERSEDED, "by 3", true)));
    assertThat(superseded.state()).isEqualTo(ProgressView.SUPERSEDED);
    assertThat(superseded.message()).isEqualTo("by 3");
  }

  @Test
  void completedChangeIsDoneDespiteLaterUpdate() {
    web(1, "1 running@a");
    update();
    ProgressView progress =
        progress(Optional.of(new ChangeOutcome(ChangeOutcome.State.COMPLETED, "", true)));
    assertThat(progress.state()).isEqualTo(ProgressView.DONE);
    assertThat(progress.monitorMillis()).isZero();
  }

  /** While an update is paused, some tasks may run the new spec and others the old one. */
  @Test
  void countsOldAndNewTasksWhenScalingDuringPausedUpdate() {
    web(2, "1 running@a");
    update("2 running@b");
    Service service = cluster.service("web");
    setUpdate(UpdateStatus.updating(service.revision(), cluster.now(), 2).paused(NO_NODE));
    ChangeOutcome scaled = new ChangeOutcome(ChangeOutcome.State.CURRENT, "", false);
    assertThat(progress(Optional.of(scaled)).state()).isEqualTo(ProgressView.DONE);
    assertThat(progress().done()).isOne();
  }

  @Test
  void serviceThatIsBeingRemovedIsSuperseded() {
    web(1, "1 running@a");
    cluster.removeService("web");
    assertThat(progress().state()).isEqualTo(ProgressView.SUPERSEDED);
  }

  @Test
  void jobIsDoneWhenAllCompletionsAreReachedDespiteEarlierFailures() {
    web(new Mode.ReplicatedJob(2, 2), "0 failed@b -> shutdown", "0 complete@a", "1 running@a");
    assertThat(progress().job()).isTrue();
    assertThat(progress().done()).isOne();
    assertThat(TaskCounts.of(cluster.state(), cluster.service("web")))
        .isEqualTo(new TaskCounts(1, 2, 1));
    cluster.reportTask(newest(1), TaskState.COMPLETE);
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
    assertThat(progress().monitorMillis()).isZero();
    assertThat(slots()).containsExactly("1/2 complete", "2/2 complete");
  }

  @Test
  void jobIsStuckOnlyWhenNoSlotIsRunningOrRetried() {
    web(new Mode.ReplicatedJob(2, 2), "0 running@a", "1 running@b");
    fail(newest(0), "exit (3)");
    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
    cluster.reportTask(newest(1), TaskState.COMPLETE);
    assertThat(progress().state()).isEqualTo(ProgressView.STUCK);
    assertThat(progress().message()).endsWith("1/2 is failed: exit (3)");
  }

  @Test
  void globalServiceLabelsSlotsByNodeAndIgnoresDrainedNodes() {
    web(new Mode.Global(), "a running@a", "b shutdown@b -> shutdown", "c running@c -> shutdown");
    cluster.node("b", Node.Availability.DRAIN).node("c", Node.Availability.DRAIN);
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
    assertThat(progress().total()).isOne();
    assertThat(slots()).containsExactly("a running");
  }

  @Test
  void globalServiceIsNotDoneUntilTasksExist() {
    web(new Mode.Global());
    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
  }

  @Test
  void globalJobIsDoneWhenItHasCompletedOnEveryNode() {
    web(new Mode.GlobalJob());
    assertThat(progress().state()).isEqualTo(ProgressView.STARTING);
    cluster.tasks("web", "a complete@a", "b complete@b", "c complete@c");
    assertThat(progress().state()).isEqualTo(ProgressView.DONE);
    assertThat(TaskCounts.of(cluster.state(), cluster.service("web")).desired()).isZero();
  }

  @Test
  void sizeDoesNotDependOnNumberOfTasks() {
    web(
        30,
        IntStream.rangeClosed(1, 30)
            .mapToObj(slot -> slot + " failed@a -> shutdown")
            .toArray(String[]::new));
    cluster.updateService("web", replicas(100_000));
    assertThat(progress().total()).isEqualTo(100_000);
    assertThat(progress().slots()).isEmpty();
    assertThat(progress().failures()).hasSize(ProgressView.MAX_SLOTS);
  }
}
