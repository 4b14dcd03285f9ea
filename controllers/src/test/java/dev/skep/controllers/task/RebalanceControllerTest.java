package dev.skep.controllers.task;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.prefer;
import static dev.skep.api.state.SpecModifier.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.Node;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.runtime.StandardControllers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests rebalancing together with the other controllers that act on the same slots. */
class RebalanceControllerTest {
  private static final Id WEB = Samples.id("web");

  private final ClusterFixture fixture = ClusterFixture.nodes("n1", "n2", "n3");

  private void runOnFirstNode(int replicas, SpecModifier... modifiers) {
    fixture.service("web", replicas, modifiers);
    for (int slot = 1; slot <= replicas; slot++) {
      fixture.tasks("web", slot + " running@n1");
    }
  }

  private void request() {
    fixture.apply(new Mutation.ReportRebalance(WEB, RebalanceStatus.REQUESTED));
    settle();
  }

  private void settle() {
    Revision before;
    do {
      before = fixture.state().revision();
      StandardControllers.all().stream()
          .filter(c -> Set.of("task", "service", "rollingupdate").contains(c.eventSource()))
          .forEach(this::reconcileAll);
    } while (!before.equals(fixture.state().revision()));
  }

  private <K, S> void reconcileAll(Controller<K, S> controller) {
    for (K key : controller.allKeys(fixture.state(), Observations.none()).toList()) {
      Plan plan = fixture.plan(controller, key);
      if (!plan.mutations().isEmpty() || !plan.waitReasons().isEmpty()) {
        fixture.commit(plan);
      }
    }
  }

  private List<Task> starting() {
    return fixture
        .state()
        .tasks()
        .filter(task -> task.shouldRun() && task.state() == TaskState.ASSIGNED)
        .toList();
  }

  private void report(Task task, TaskState state) {
    fixture.reportTask(task, state);
    settle();
  }

  private void finishMonitoring() {
    fixture.advanceTime(ServiceSpec.UpdatePolicy.defaults().monitor());
    settle();
  }

  private List<Long> serving() {
    return Stream.of("n1", "n2", "n3")
        .map(node -> fixture.state().tasksOnNode(Samples.id(node)))
        .map(tasks -> tasks.filter(t -> t.shouldRun() && t.state() == TaskState.RUNNING).count())
        .toList();
  }

  private RebalanceStatus status() {
    return Objects.requireNonNull(fixture.service("web").rebalance());
  }

  private RebalancePlan preview() {
    return RebalancePlan.of(fixture.state(), fixture.service("web"), RebalancePlan.MAX_MOVES);
  }

  private List<String> targets() {
    return preview().moves().stream().map(move -> move.target().meta().name()).toList();
  }

  @Test
  void movesOneTaskAtATimeAndStartsItFirst() {
    runOnFirstNode(9, SpecModifier.stopFirst());
    assertThat(targets()).hasSize(6);
    request();
    for (int move = 0; move < 6; move++) {
      assertThat(starting()).hasSize(1);
      assertThat(serving().stream().mapToLong(Long::longValue).sum()).isEqualTo(9);
      report(starting().getFirst(), TaskState.RUNNING);
    }
    assertThat(serving()).containsExactly(3L, 3L, 3L);
    finishMonitoring();
    assertThat(status().message()).isEqualTo("rebalanced; moved 6 tasks");
  }

  @Test
  void nothingMovesWithoutARequest() {
    runOnFirstNode(3);
    fixture.node("n2", Node.State.DOWN).node("n2", Node.State.READY);
    fixture.advanceTime(RebalanceController.STABILIZATION_DELAY);
    settle();
    assertThat(fixture.service("web").rebalance()).isNull();
  }

  @Test
  void followsTheParallelismAndDelayOfTheUpdatePolicy() {
    runOnFirstNode(9, SpecModifier.parallelism(2), SpecModifier.delay(Duration.ofSeconds(10)));
    request();
    assertThat(starting()).hasSize(2);
    starting().forEach(task -> report(task, TaskState.RUNNING));
    assertThat(starting()).isEmpty();
    fixture.advanceTime(Duration.ofSeconds(10));
    settle();
    assertThat(starting()).hasSize(2);
  }

  @Test
  void failedReplacementKeepsTheOldTaskAndIsNotARestart() {
    runOnFirstNode(2, SpecModifier.restartAttempts(1, Duration.ZERO));
    request();
    report(starting().getFirst(), TaskState.FAILED);
    assertThat(serving()).containsExactly(2L, 0L, 0L);
    assertThat(starting()).isEmpty();
    assertThat(status().message()).contains("cannot move web.2 to node n2", "state failed");
    assertThat(fixture.service("web").update()).isNull();

    report(fixture.oldestTask("web", 2), TaskState.FAILED);
    assertThat(fixture.newestTask("web", 2).shouldRun()).isTrue();
  }

  @Test
  void replacementThatCrashesAfterTheMoveEndsTheRebalance() {
    runOnFirstNode(9);
    request();
    Task moved = starting().getFirst();
    report(moved, TaskState.RUNNING);
    report(moved, TaskState.FAILED);
    assertThat(status().state()).isEqualTo(RebalanceStatus.State.FAILED);
    assertThat(serving()).containsExactly(8L, 0L, 0L);
  }

  @Test
  void moveIsAbandonedAtTheStartDeadline() {
    runOnFirstNode(2);
    request();
    fixture.advanceTime(StartDeadlineController.Timeouts.defaults().assigned());
    settle();
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@n1", "2 running@n1", "2 assigned@n2 -> shutdown");
    assertThat(status().message()).endsWith("the new task was still assigned after 120 s");
  }

  private void startMoveAndPauseTarget() {
    runOnFirstNode(2);
    fixture.apply(new Mutation.ReportRebalance(WEB, RebalanceStatus.REQUESTED));
    fixture.reconcile(new RebalanceController(StartDeadlineController.Timeouts.defaults()), WEB);
    fixture.node("n2", Node.Availability.PAUSE);
    settle();
    assertThat(fixture.tasks("web")).endsWith("2 pending");
  }

  @Test
  void moveIsAbandonedIfItsTargetDoesNotAcceptTheTask() {
    startMoveAndPauseTarget();
    fixture.advanceTime(RebalanceSteps.ASSIGNMENT_TIMEOUT);
    settle();
    assertThat(status().message()).contains("no suitable node");
    assertThat(serving()).containsExactly(2L, 0L, 0L);
  }

  @Test
  void replacementCanUseAnyNodeOnceTheOldTaskIsLost() {
    startMoveAndPauseTarget();
    report(fixture.oldestTask("web", 2), TaskState.FAILED);
    assertThat(fixture.tasks("web")).endsWith("2 failed@n1 -> shutdown", "2 assigned@n3");
  }

  @Test
  void pendingMoveCountsForItsTargetAfterTheOldTaskExits() {
    runOnFirstNode(3);
    fixture.apply(new Mutation.ReportRebalance(WEB, RebalanceStatus.REQUESTED));
    fixture.reconcile(new RebalanceController(StartDeadlineController.Timeouts.defaults()), WEB);
    assertThat(fixture.newestTask("web", 3).moveTarget()).isEqualTo(Samples.id("n2"));

    Task old = fixture.oldestTask("web", 3);
    fixture.reportTask(old, TaskState.FAILED);
    fixture.apply(new Mutation.SetDesiredState(old.id(), TaskState.SHUTDOWN));

    assertThat(targets()).containsExactly("n3");
  }

  @Test
  void updateEndsTheRebalance() {
    runOnFirstNode(3);
    request();
    fixture.updateService("web", SpecModifier.image("web:2"));
    settle();
    assertThat(status().message()).endsWith("an update of the service has not finished");
    assertThat(fixture.state().tasks()).noneMatch(t -> t.shouldRun() && t.moveTarget() != null);
  }

  @Test
  void returningNodeStartsOneRebalanceAfterTheStabilizationDelay() {
    runOnFirstNode(2);
    fixture.settings(spec -> spec.withAutoRebalance(true));
    Node down = fixture.node("n2", Node.State.DOWN).node("n2");
    Node ready = fixture.node("n2", Node.State.READY).node("n2");
    assertThat(
            new RebalanceController(StartDeadlineController.Timeouts.defaults())
                .affectedKeys(new Change.Updated(down, ready), fixture.state()))
        .containsExactly(WEB);
    settle();
    assertThat(starting()).isEmpty();

    fixture.advanceTime(RebalanceController.STABILIZATION_DELAY);
    settle();
    report(starting().getFirst(), TaskState.FAILED);
    fixture.advanceTime(Duration.ofMinutes(1));
    settle();
    assertThat(starting()).isEmpty();
    assertThat(status().state()).isEqualTo(RebalanceStatus.State.FAILED);
  }

  @Test
  void differenceOfOneTaskIsNotAGain() {
    fixture.service("web", 2).tasks("web", "1 running@n1", "2 running@n2");
    assertThat(targets()).isEmpty();
  }

  @Test
  void planSkipsUnsuitableNodesAndSaysWhy() {
    runOnFirstNode(4);
    fixture.node("n2", Node.Availability.DRAIN);
    assertThat(targets()).containsExactly("n3", "n3");
    assertThat(preview().skipped()).containsExactly("node n2 is drained");
  }

  @Test
  void planFollowsSpreadPreferences() {
    fixture.node("n1", node -> node.withMeta(node.meta().withLabels(Map.of("zone", "a"))));
    List<String> spread = List.of("node.labels.zone");
    runOnFirstNode(
        8, SpecModifier.placement(new TaskSpec.Placement(List.of(), spread, 0, List.of())));
    assertThat(targets()).containsExactly("n2", "n3", "n2", "n3");
  }

  @Test
  void tasksWithLocalVolumesAreNotMoved() {
    runOnFirstNode(3, SpecModifier.volume("data"));
    assertThat(targets()).isEmpty();
    assertThat(preview().skipped())
        .containsExactly("the service uses a local volume or a writable bind mount");
  }

  @Test
  void tasksWithAnonymousVolumesAreNotMoved() {
    runOnFirstNode(3, SpecModifier.mount(Mount.of(Mount.Type.VOLUME, "", "/data", false)));
    assertThat(targets()).isEmpty();
    assertThat(preview().skipped()).singleElement().asString().contains("anonymous volume /data");
  }

  private void declareImageVolume(String path) {
    Task.ContainerStatus container =
        new Task.ContainerStatus(ContainerId.of("c".repeat(64)), 1, 0, null, List.of(path));
    for (Task task : fixture.state().tasks().toList()) {
      fixture.apply(
          new Mutation.ReportTask(task.id(), task.node(), task.status().withContainer(container)));
    }
  }

  @Test
  void tasksWithVolumesOfTheirImageAreNotMoved() {
    runOnFirstNode(3);
    declareImageVolume("/data");
    assertThat(targets()).isEmpty();
    assertThat(preview().skipped()).singleElement().asString().contains("anonymous volume /data");
  }

  @Test
  void tmpfsInPlaceOfAVolumeOfTheImageAllowsMoves() {
    runOnFirstNode(3, SpecModifier.mount(Mount.of(Mount.Type.TMPFS, "", "/data", false)));
    declareImageVolume("/data0");
    assertThat(targets()).containsExactly("n2", "n3");
  }

  @ParameterizedTest
  @CsvSource({"VOLUME, '', DISPOSABLE", "VOLUME, cache, DISPOSABLE", "BIND, /mnt/nas, SHARED"})
  void mountThatIsNotKeptAllowsMoves(Mount.Type type, String source, Durability durability) {
    runOnFirstNode(
        3,
        SpecModifier.mount(Mount.of(type, source, "/data", false)),
        SpecModifier.data("/data0", durability));
    assertThat(targets()).containsExactly("n2", "n3");
  }

  @Test
  void stateOfAMoveSurvivesEncoding() {
    runOnFirstNode(2);
    request();
    List<Mutation> mutations =
        List.of(
            new Mutation.Put(starting().getFirst()),
            new Mutation.Put(fixture.service("web")),
            new Mutation.ReportRebalance(WEB, status()));
    LogEntry entry = new LogEntry(Transaction.of(WEB, mutations), fixture.now());
    assertThat(StoreCodec.decodeEntry(StoreCodec.encode(entry))).isEqualTo(entry);
  }

  @Test
  void failsIfTheLastNewTaskCrashesWithinTheMonitorPeriod() {
    runOnFirstNode(2);
    request();
    Task moved = starting().getFirst();
    report(moved, TaskState.RUNNING);

    report(moved, TaskState.FAILED);

    assertThat(status().state()).isEqualTo(RebalanceStatus.State.FAILED);
  }

  @Test
  void tasksReturnToPreferredNodesAndStayThere() {
    runOnFirstNode(3, prefer("node.hostname != n1", 50));
    request();
    new VolumeCluster(fixture).settle();

    assertThat(serving()).containsExactly(0L, 2L, 1L);
    assertThat(status().moved()).isEqualTo(3);
    assertThat(preview().moves()).isEmpty();
  }

  @Test
  void moveRespectsTheRulesOfOtherServices() {
    runOnFirstNode(3);
    fixture.service("batch", 1, apart("web")).tasks("batch", "1 running@n2");

    assertThat(preview().moves()).extracting(it -> it.target().meta().name()).containsExactly("n3");
    assertThat(preview().skipped()).containsExactly("node n2 has a task of batch ('apart' rule)");
  }

  @Test
  void lastTaskStaysWithItsFollower() {
    runOnFirstNode(2, prefer("node.hostname == n2", 50));
    fixture.service("sidecar", 1, with("web")).tasks("sidecar", "1 running@n1");

    assertThat(preview().moves()).hasSize(1);
    assertThat(preview().skipped())
        .containsExactly("task web.1 stays for the 'with' rule of another service");
  }

  @Test
  void servicesThatPreferEachOtherDoNotSwapNodes() {
    runOnFirstNode(1);
    Id cache = Samples.id("cache");
    fixture.service("cache", 1, with("web", "", 50)).tasks("cache", "1 running@n2");
    fixture.apply(
        new Mutation.ReportRebalance(cache, RebalanceStatus.REQUESTED),
        new Mutation.ReportRebalance(WEB, RebalanceStatus.REQUESTED));
    new VolumeCluster(fixture).settleAfter(Duration.ofMinutes(1));

    assertThat(serving()).containsExactlyInAnyOrder(2L, 0L, 0L);
    assertThat(status().state()).isEqualTo(RebalanceStatus.State.COMPLETED);
    assertThat(fixture.state().tasks()).hasSize(3);
  }

  @Test
  void moveWaitsForReadinessAndIsAbandonedAtItsTimeout() {
    runOnFirstNode(2);
    request();
    Task next = starting().getFirst();
    Task.Status unready = Task.Status.of(TaskState.STARTING, "not ready");

    fixture.apply(
        new Mutation.ReportTask(next.id(), next.node(), unready.withCause(StatusCause.NOT_READY)));
    finishMonitoring();
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@n1", "2 running@n1", "2 starting@n2");

    fixture.apply(
        new Mutation.ReportTask(
            next.id(), next.node(), unready.withCause(StatusCause.READINESS_TIMED_OUT)));
    settle();
    assertThat(fixture.tasks("web"))
        .containsExactly("1 running@n1", "2 running@n1", "2 starting@n2 -> shutdown");
    assertThat(status().message()).endsWith("the new task is not ready");
  }
}
