package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.Volume.Move.Phase;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations;
import dev.skep.controllers.task.VolumeCluster;
import dev.skep.controllers.volume.MoveProgress.Pass;
import dev.skep.controllers.volume.MoveProgress.Space;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Moves the volume {@code data} of the service {@code db} from node a to node b, in term 2. */
class MovePlannerTest {
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);
  private static final Id ATTEMPT = Samples.id("attempt");
  private static final StepFailure UNREACHABLE = new StepFailure("no response", true);
  private static final String COPY = "incomplete ID-2-0";

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);
  private Instant now = Instant.EPOCH;
  private Observations nodes = Observations.none();
  private MoveProgress progress;

  MovePlannerTest() {
    fixture.apply(new Mutation.StartTerm(2, Samples.id("a")));
    for (String node : List.of("a", "b", "c")) {
      fixture.apply(new Mutation.ReportNode(Samples.id(node), Node.Status.ready("10.0.0.1", 0)));
    }
    cluster.hasVolumes("a", "data");
    fixture.service("db", 1, SpecModifier.volume("data"));
    cluster.settle();
    progress = start(false);
  }

  /** Starts a move whose target has enough space. */
  private MoveProgress start(boolean replace) {
    fixture.put(
        cluster
            .volume("data")
            .withMove(new Volume.Move(Samples.id("b"), ATTEMPT).withReplace(replace)));
    return MoveProgress.start(fixture.state(), cluster.volume("data"), now)
        .orElseThrow()
        .withSpace(new Space(1, 1));
  }

  private void enter(Phase phase) {
    Volume.Move move =
        progress.move().withPhase(phase).withCopy(phase == Phase.SWITCHING ? ATTEMPT + "-2-0" : "");
    fixture.put(cluster.volume("data").withMove(move));
  }

  private void stopTasks() {
    enter(Phase.STOPPING);
    cluster.settleAfter(Duration.ofSeconds(1));
  }

  private void observe(String source, String target, String... containers) {
    progress =
        progress.afterInspection(
            List.of(
                new MoveProgress.Observation(
                    "data",
                    StoredVolumes.parse(source, ATTEMPT),
                    null,
                    StoredVolumes.parse(target, ATTEMPT),
                    List.of(containers))));
  }

  /** Records a live pass that has read and sent the given numbers of mebibytes. */
  private void pass(long changed, long sent) {
    progress = progress.afterLivePass(new Pass(changed << 20, sent << 20, now));
    observe("complete", COPY);
  }

  private MoveStep next() {
    return MovePlanner.next(fixture.state(), nodes, progress, now);
  }

  /** Checks a step, and records that it has succeeded. */
  private void perform(MoveStep step, String expected) {
    assertThat(describe(step)).isEqualTo(expected);
    progress = progress.after(withoutLineage(step), now);
  }

  /** Shortens the ID of a new copy to the form that the observations of these tests use. */
  private MoveStep withoutLineage(MoveStep step) {
    if (step instanceof MoveStep.Create(StoredVolume original, String copy)) {
      String suffix = IncompleteCopies.idSuffix(cluster.volume("data"));
      assertThat(copy).endsWith(suffix);
      return new MoveStep.Create(original, copy.replace(suffix, ""));
    }
    return step;
  }

  private void inspectAndPerform(String target, String expected) {
    perform(next(), "Inspect");
    observe("complete", target);
    perform(next(), expected);
  }

  private String describe(MoveStep step) {
    return switch (withoutLineage(step)) {
      case MoveStep.Abort abort -> "Abort " + abort.cause().code();
      case MoveStep.Wait(MoveStep.Awaited awaited) -> "Wait " + awaited;
      case MoveStep.Create(_, String copy) -> "Create " + copy.replace(ATTEMPT.toString(), "ID");
      default -> step.getClass().getSimpleName();
    };
  }

  @Test
  void preStopHooksExtendTheStallTimeout() {
    List<LifecycleHook> hooks = List.of(LifecycleHook.of(List.of("handover"), Duration.ofHours(1)));
    fixture.service(
        "agent",
        1,
        SpecModifier.volume("data"),
        spec ->
            spec.withTask(spec.task().withContainer(spec.task().container().withPreStop(hooks))));
    cluster.settle();
    enter(Phase.STOPPING);

    now = now.plus(Duration.ofHours(1));
    perform(next(), "Wait TASKS");
    now = now.plus(MovePlanner.STALL_TIMEOUT).plus(GRACE_PERIOD);
    perform(next(), "Abort VolumeMoveStalled");
  }

  @Test
  void moveFailsIfItsBudgetDoesNotRecover() {
    SpecModifier group = spec -> spec.withDisruption(new DisruptionSpec(1, "pair"));
    fixture.updateService("db", group);
    fixture.service("peer", 1, group);
    pass(1, 1);

    perform(next(), "Wait BUDGET");
    now = now.plus(MovePlanner.BUDGET_TIMEOUT);
    progress = progress.after(new MoveStep.Wait(MoveStep.Awaited.BUDGET), now);
    perform(next(), "Abort MoveAwaitsBudget");
  }

  private void cancel() {
    fixture.put(cluster.volume("data").withMove(null));
  }

  @Test
  void shutdownOfTheSourceAbortsTheMoveAndTheServiceResumesAfterTheBoot() {
    fixture.node("a", Node.Departure.Kind.SHUTDOWN);
    stopTasks();
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("a"), fixture.node("a").status().withState(Node.State.DOWN)));

    perform(next(), "Abort VolumeOperationNodeUnavailable");
    cancel();
    fixture.node("a", Node.State.READY);
    cluster.settle();

    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void measuresDeletesCopiesStopsFlushesAndCompletesInOrder() {
    progress = start(true).withSpace(null);
    cluster.hasVolumes("b", "data");

    inspectAndPerform("complete", "Measure");
    progress = progress.withSpace(new Space(1, 1));
    inspectAndPerform("complete", "Delete");
    inspectAndPerform("none", "Create ID-2-0");
    inspectAndPerform(COPY, "LivePass");
    pass(1, 1);
    perform(next(), "Wait INVENTORY");
    cluster.hasVolumes("b");
    inspectAndPerform(COPY, "Stop");
    enter(Phase.STOPPING);
    perform(next(), "Wait TASKS");
    stopTasks();
    inspectAndPerform(COPY, "FinalPass");
    inspectAndPerform(COPY, "RecordVerified");
    enter(Phase.SWITCHING);
    perform(next(), "MarkComplete");
    inspectAndPerform("complete ID-2-0", "Wait INVENTORY");
    cluster.hasVolumes("b", "data");
    inspectAndPerform("complete ID-2-0", "Complete");
    fixture.put(cluster.volume("data").boundTo(fixture.node("b")));
    perform(next(), "Done");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # source,          target,           replace, step
          complete,          none,             false,   Create ID-2-0
          complete,          complete,         false,   Abort VolumeExistsOnTarget
          complete,          complete other,   false,   Abort VolumeExistsOnTarget
          complete,          complete,         true,    Delete
          complete,          nfs,              true,    Abort VolumeExistsOnTarget
          complete,          incomplete ID-1,  false,   LivePass
          complete,          incomplete other, false,   Delete
          complete,          complete ID-1,    false,   Abort VolumeCopyDeleted
          complete,          complete ID-1,    true,    Abort VolumeCopyDeleted
          none,              none,             false,   Abort VolumeNotOnNode
          none,              complete,         true,    Abort VolumeNotOnNode
          none,              incomplete ID-1,  false,   Abort VolumeNotOnNode
          incomplete other,  complete,         true,    Abort VolumeNotOnNode
          nfs,               complete,         true,    Abort VolumeNotMovable
          device,            complete,         true,    Abort VolumeNotMovable
          """)
  void firstStepDependsOnBothVolumes(String source, String target, boolean replace, String step) {
    progress = start(replace);

    observe(source, target);

    assertThat(describe(next())).isEqualTo(step);
  }

  @Test
  void nothingIsDeletedIfTheTargetIsFull() {
    progress = start(true).withSpace(new Space(2, 1));

    observe("complete", "complete");

    assertThat(describe(next())).isEqualTo("Abort VolumeTargetFull");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # MiB read and sent by each pass,  step
          8/8,                               Stop
          500/500,                           LivePass
          500/500 5/1,                       Stop
          500/500 100/20,                    LivePass
          500/500 100/20 90/19,              Stop
          500/500 500/100,                   LivePass
          500/500 900/900,                   Stop
          """)
  void livePassesEndWhenTheRemainderIsSmallOrStopsShrinking(String passes, String step) {
    for (String sizes : passes.split(" ", -1)) {
      String[] parts = sizes.split("/", 2);
      pass(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
    }

    assertThat(describe(next())).isEqualTo(step);
  }

  @Test
  void numberOfLivePassesIsBounded() {
    for (int i = MovePlanner.MAX_LIVE_PASSES; i > 0; i--) {
      observe("complete", COPY);
      assertThat(describe(next())).isEqualTo("LivePass");
      pass(100L << i, 100L << i);
    }

    assertThat(describe(next())).isEqualTo("Stop");
  }

  @Test
  void stopWaitsForAJobAndNeverInterruptsIt() {
    fixture.service(
        "report", 1, SpecModifier.volume("data"), SpecModifier.mode(new Mode.ReplicatedJob(1, 1)));
    cluster.runControllers();
    cluster.runControllers();
    pass(1, 1);
    for (int i = 0; i < 12; i++) {
      perform(next(), "Wait JOB");
      now = now.plus(MovePlanner.JOB_TIMEOUT.dividedBy(12));
    }

    assertThat(describe(next())).isEqualTo("Abort VolumeUsedByJob");
  }

  @Test
  void stopWaitsForABackupAndThenCatchesUp() {
    pass(1, 1);
    fixture.put(cluster.volume("data").withHold(new Volume.Hold(Samples.id("run"), null)));
    for (int i = 0; i < 3; i++) {
      now = now.plus(MovePlanner.STALL_TIMEOUT.dividedBy(2));
      perform(next(), "Wait BACKUP");
    }
    fixture.put(cluster.volume("data").withHold(null));

    inspectAndPerform(COPY, "LivePass");
  }

  @ParameterizedTest
  @CsvSource({"'', Stop", "not found, Abort ImagePullFailed"})
  void stopWaitsForTheImage(String error, String step) {
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id("b"), fixture.node("b").description().withPullsBeforeUpdates(true)));
    pass(1, 1);
    assertThat(describe(next())).isEqualTo("Wait IMAGE");

    VolumeMoves.Pull pull = VolumeMoves.pulls(fixture.state(), Samples.id("b")).getFirst();
    nodes =
        nodes.withPulls(
            Map.of(
                Samples.id("b"), List.of(new PullResult(pull.id(), pull.service().id(), error))));

    assertThat(describe(next())).isEqualTo(step);
  }

  @Test
  void serviceThatCanNoLongerRunOnTheTargetIsNotStopped() {
    pass(1, 1);

    fixture.updateService("db", SpecModifier.constraints("node.hostname==a"));

    assertThat(describe(next())).isEqualTo("Abort VolumeTargetUnsuitable");
  }

  @Test
  void moveFailsIfItsServiceIsNoLongerPinned() {
    fixture.updateService("db", SpecModifier.replicas(2));

    assertThat(describe(next())).isEqualTo("Abort VolumeUsedByUnpinnedTask");
  }

  @Test
  void nothingIsDeletedWhileAContainerUsesTheOriginal() {
    progress = start(true);

    observe("complete", "complete", "psql");

    assertThat(describe(next())).isEqualTo("Abort VolumeUsedByContainer");
  }

  @ParameterizedTest
  @CsvSource({
    "none, incomplete ID-2-0, Abort VolumeNotOnNode",
    "complete, none, Abort VolumeCopyDeleted",
    "complete, incomplete ID-1-0, Abort VolumeCopyDeleted"
  })
  void finalPassCountsOnlyIfBothVolumesHaveOutlastedIt(String source, String target, String step) {
    stopTasks();
    inspectAndPerform(COPY, "FinalPass");

    observe(source, target);

    assertThat(describe(next())).isEqualTo(step);
  }

  @ParameterizedTest
  @CsvSource({
    "complete ID-2-0, Complete",
    "none, Abort VolumeCopyDeleted",
    "complete ID-1-0, Abort VolumeCopyDeleted",
    "complete, Abort VolumeCopyDeleted"
  })
  void onlyTheVerifiedCopyIsBound(String target, String step) {
    cluster.hasVolumes("b", "data");
    enter(Phase.SWITCHING);
    perform(next(), "MarkComplete");

    inspectAndPerform(target, step);
  }

  @ParameterizedTest
  @CsvSource({
    "a, DOWN, ACTIVE, node a is down",
    "b, DOWN, ACTIVE, node b is down",
    "b, READY, DRAIN, node b is drained",
    "b, READY, PAUSE, node b is paused",
    "a, READY, DRAIN, ''",
    "c, DOWN, ACTIVE, ''"
  })
  void unavailableNodeInterruptsAStep(
      String node, Node.State state, Node.Availability availability, String cause) {
    enter(Phase.STOPPING);
    fixture.node(node, availability).node(node, state);

    assertThat(
            MovePlanner.interruption(fixture.state(), progress, now)
                .map(step -> ((MoveStep.Abort) step).cause().message())
                .orElse(""))
        .isEqualTo(cause);
  }

  @ParameterizedTest
  @CsvSource({"a, PT1M", "b, PT5M"})
  void copyingWaitsForANodeThatIsDown(String node, Duration timeout) {
    fixture.node(node, Node.State.DOWN);
    now = now.plus(timeout).minusSeconds(1);
    perform(next(), "Retry");

    now = now.plusSeconds(1);

    perform(next(), "Abort VolumeOperationNodeUnavailable");
  }

  @Test
  void copyIsMarkedAgainIfTheResponseWasLost() {
    enter(Phase.SWITCHING);
    progress = progress.afterFailure(next(), UNREACHABLE, now);
    cluster.hasVolumes("b", "data");

    perform(next(), "Retry");
    perform(next(), "MarkComplete");
  }

  @Test
  void moveWithoutProgressFails() {
    enter(Phase.STOPPING);
    now = now.plus(MovePlanner.STALL_TIMEOUT).plus(GRACE_PERIOD).minusSeconds(1);
    perform(next(), "Wait TASKS");

    now = now.plusSeconds(1);

    assertThat(((MoveStep.Abort) next()).cause().message())
        .isEqualTo("no progress for 10 minutes while stopping");
  }

  @ParameterizedTest
  @CsvSource({"COPYING, PT5M", "STOPPING, PT15S"})
  void unreachableNodeIsRetriedForALimitedTime(Phase phase, Duration timeout) {
    enter(phase);
    progress = progress.afterFailure(new MoveStep.Inspect(false), UNREACHABLE, now);
    now = now.plus(timeout).minusSeconds(1);
    perform(next(), "Retry");

    now = now.plusSeconds(1);
    progress = progress.afterFailure(new MoveStep.Inspect(false), UNREACHABLE, now);

    assertThat(describe(next())).isEqualTo("Abort VolumeStepFailed");
  }

  @Test
  void interruptedPassContinuesWithTheSameCopyALimitedNumberOfTimes() {
    for (int i = 1; i <= MovePlanner.MAX_FAILED_PASSES; i++) {
      inspectAndPerform(COPY, "LivePass");
      progress = progress.afterFailure(new MoveStep.LivePass(), UNREACHABLE, now);
      perform(next(), i < MovePlanner.MAX_FAILED_PASSES ? "Retry" : "Abort VolumeStepFailed");
    }
  }

  @ParameterizedTest
  @CsvSource({"complete, VolumeAlreadyReplaced", "incomplete other, VolumeStepFailed"})
  void failureReportsADeletedVolume(String target, String code) {
    progress = start(true);
    inspectAndPerform(target, "Delete");

    progress = progress.afterFailure(next(), new StepFailure("disk full", false), now);

    assertThat(describe(next())).isEqualTo("Abort " + code);
  }

  @Test
  void deposedLeaderDoesNothing() {
    observe("complete", "incomplete other");

    fixture.apply(new Mutation.StartTerm(3, Samples.id("b")));

    assertThat(describe(next())).isEqualTo("Done");
  }

  @Test
  void recreatedSourceIsNotTheOriginal() {
    cluster.hasStamp("a", "data", cluster.volume("data").stamp());
    progress = start(true);

    observe("complete", "complete");
    assertThat(describe(next())).isEqualTo("Abort VolumeNotBoundInstance");

    progress =
        progress.afterInspection(
            List.of(
                new MoveProgress.Observation(
                    "data",
                    StoredVolumes.parse("complete", ATTEMPT),
                    cluster.volume("data").stamp(),
                    StoredVolumes.parse("complete", ATTEMPT),
                    List.of())));
    assertThat(describe(next())).isEqualTo("Delete");
  }

  @Test
  void serviceIsNotStoppedIfTheTargetLacksTheSourceOfABindMount() {
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id("b"), fixture.node("b").description().withPullsBeforeUpdates(true)));
    pass(1, 1);
    VolumeMoves.Pull pull = VolumeMoves.pulls(fixture.state(), Samples.id("b")).getFirst();
    PullResult result = new PullResult(pull.id(), pull.service().id(), "", "/srv/uploads");
    nodes = nodes.withPulls(Map.of(Samples.id("b"), List.of(result)));

    assertThat(describe(next())).isEqualTo("Abort BindSourceMissing");
  }
}
