package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Moves the volume {@code data} of the service {@code db} from node a to node b, in term 2. */
class MovePlannerTest {
  private static final Id ATTEMPT = Samples.id("attempt");
  private static final StepFailure UNREACHABLE = new StepFailure("no response", true);

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);
  private Instant now = Instant.EPOCH;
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

  private MoveProgress start(boolean replace) {
    fixture.put(
        cluster.volume("data").withMove(new Volume.Move(Samples.id("b"), ATTEMPT, replace)));
    return MoveProgress.start(cluster.volume("data"), 2, now).orElseThrow();
  }

  private void stopTasks() {
    cluster.settleAfter(Duration.ofSeconds(1));
  }

  private void observe(String source, String target, String... containers) {
    progress =
        progress.withObserved(
            new MoveProgress.Observation(
                StoredVolumes.parse(source, ATTEMPT),
                null,
                StoredVolumes.parse(target, ATTEMPT),
                List.of(containers)));
  }

  private MoveStep next() {
    return MovePlanner.next(fixture.state(), progress, now);
  }

  private MoveStep cleanUp() {
    return MovePlanner.cleanUp(fixture.state(), progress, now);
  }

  /** Checks a step, and records that it has succeeded. */
  private void perform(MoveStep step, String expected) {
    assertThat(describe(step)).isEqualTo(expected);
    progress = progress.after(step, now);
  }

  private static String describe(MoveStep step) {
    return switch (step) {
      case MoveStep.Abort abort -> "Abort " + abort.cause().code();
      case MoveStep.Copy(String copy) -> "Copy " + copy.replace(ATTEMPT.toString(), "ID");
      default -> step.getClass().getSimpleName();
    };
  }

  private void cancel() {
    fixture.put(cluster.volume("data").withMove(null));
    progress = progress.ended();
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
  void stopsDeletesCopiesFlushesAndCompletesInOrder() {
    progress = start(true);
    cluster.hasVolumes("b", "data");
    perform(next(), "Wait");
    stopTasks();
    perform(next(), "Inspect");
    observe("complete", "complete");
    perform(next(), "Delete");
    perform(next(), "Copy ID-2");
    perform(next(), "Wait");
    cluster.hasVolumes("b");
    perform(next(), "MarkComplete");
    perform(next(), "Inspect");
    observe("complete", "complete ID-2");
    perform(next(), "Wait");
    cluster.hasVolumes("b", "data");
    perform(next(), "Inspect");
    observe("complete", "complete ID-2");
    perform(next(), "Complete");

    fixture.put(cluster.volume("data").boundTo(fixture.node("b")));
    perform(next(), "Done");
    progress = progress.ended();
    perform(cleanUp(), "Done");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # source,          target,           replace, step
          complete,          none,             false,   Copy ID-2
          complete,          complete,         false,   Abort VolumeExistsOnTarget
          complete,          complete other,   false,   Abort VolumeExistsOnTarget
          complete,          complete,         true,    Delete
          complete,          nfs,              true,    Abort VolumeExistsOnTarget
          complete,          incomplete ID-1,  false,   Delete
          complete,          incomplete other, false,   Delete
          complete,          complete ID-1,    false,   Verify
          complete,          complete ID-1,    true,    Verify
          none,              none,             false,   Abort VolumeNotOnNode
          none,              complete,         true,    Abort VolumeNotOnNode
          none,              incomplete ID-1,  false,   Abort VolumeNotOnNode
          incomplete other,  complete,         true,    Abort VolumeNotOnNode
          nfs,               complete,         true,    Abort VolumeNotMovable
          device,            complete,         true,    Abort VolumeNotMovable
          """)
  void firstStepDependsOnBothVolumes(String source, String target, boolean replace, String step) {
    progress = start(replace);
    stopTasks();
    observe(source, target);

    assertThat(describe(next())).isEqualTo(step);
  }

  @Test
  void nothingIsDeletedWhileAContainerUsesTheOriginal() {
    progress = start(true);
    stopTasks();
    observe("complete", "complete", "psql");

    assertThat(describe(next())).isEqualTo("Abort VolumeUsedByContainer");
  }

  @ParameterizedTest
  @CsvSource({
    "complete ID-1, Complete",
    "none, Abort VolumeCopyDeleted",
    "complete, Abort VolumeCopyDeleted"
  })
  void onlyTheVerifiedCopyIsBound(String target, String step) {
    cluster.hasVolumes("b", "data");
    progress = progress.after(new MoveStep.Verify(ATTEMPT + "-1"), now);
    observe("complete", target);

    assertThat(describe(next())).isEqualTo(step);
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
    fixture.node(node, availability).node(node, state);

    assertThat(
            MovePlanner.interruption(fixture.state(), progress, now)
                .map(step -> ((MoveStep.Abort) step).cause().message())
                .orElse(""))
        .isEqualTo(cause);
  }

  @Test
  void copyIsMarkedAgainIfTheResponseWasLost() {
    progress = progress.after(new MoveStep.Copy(ATTEMPT + "-2"), now);
    progress = progress.afterFailure(next(), UNREACHABLE, now);
    cluster.hasVolumes("b", "data");

    perform(next(), "Retry");
    perform(next(), "MarkComplete");
  }

  @Test
  void moveWithoutProgressFails() {
    now = now.plus(MovePlanner.STALL_TIMEOUT).minusSeconds(1);
    perform(next(), "Wait");
    now = now.plusSeconds(1);

    assertThat(((MoveStep.Abort) next()).cause().message())
        .isEqualTo("no progress for 10 minutes while stopping");
  }

  @Test
  void unreachableNodeIsRetriedForALimitedTime() {
    progress = progress.afterFailure(new MoveStep.Inspect(), UNREACHABLE, now);
    perform(next(), "Retry");
    now = now.plus(MovePlanner.CONNECT_TIMEOUT);
    progress = progress.afterFailure(new MoveStep.Inspect(), UNREACHABLE, now);

    assertThat(describe(next())).isEqualTo("Abort VolumeStepFailed");
  }

  @ParameterizedTest
  @CsvSource({"complete, VolumeAlreadyReplaced", "incomplete ID-1, VolumeStepFailed"})
  void failedCopyIsNotRepeatedAndReportsADeletedVolume(String target, String code) {
    progress = start(true);
    stopTasks();
    observe("complete", target);
    perform(next(), "Delete");

    progress = progress.afterFailure(next(), UNREACHABLE, now);

    assertThat(describe(next())).isEqualTo("Abort " + code);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # source,          target,           verified, step
          complete,          incomplete ID-2,  false,    Delete
          complete,          incomplete ID-2,  true,     Delete
          complete,          incomplete ID-1,  false,    Delete
          complete,          complete ID-2,    false,    Done
          complete,          complete ID-2,    true,     Done
          complete,          complete ID-1,    false,    Done
          complete,          complete,         false,    Done
          complete,          incomplete other, false,    Done
          complete,          none,             false,    Done
          none,              incomplete ID-2,  true,     Done
          incomplete other,  incomplete ID-2,  true,     Done
          """)
  void cleanupDeletesOnlyAnUnfinishedCopyWhoseOriginalExists(
      String source, String target, boolean verified, String step) {
    if (verified) {
      progress = progress.after(new MoveStep.Copy(ATTEMPT + "-2"), now);
    }
    cancel();
    perform(cleanUp(), "Detach");
    perform(cleanUp(), "Inspect");
    observe(source, target);

    perform(cleanUp(), step);
    if (step.equals("Delete")) {
      perform(cleanUp(), "Done");
    }
  }

  @Test
  void cleanupKeepsTheCopyOfAReleasedVolume() {
    cancel();
    fixture.put(cluster.volume("data").released(List.of()));

    perform(cleanUp(), "Detach");
    perform(cleanUp(), "Done");
  }

  @Test
  void cleanupDoesNotDelayALaterMove() {
    cancel();
    progress = progress.afterFailure(cleanUp(), UNREACHABLE, now);
    assertThat(describe(cleanUp())).isEqualTo("Retry");

    fixture.put(cluster.volume("data").withMove(new Volume.Move(Samples.id("c"), Samples.id("2"))));

    assertThat(describe(cleanUp())).isEqualTo("Done");
  }

  @Test
  void deposedLeaderDoesNothing() {
    stopTasks();
    observe("complete", "incomplete ID-1");
    fixture.apply(new Mutation.StartTerm(3, Samples.id("b")));

    assertThat(describe(next())).isEqualTo("Done");
    cancel();
    assertThat(describe(cleanUp())).isEqualTo("Done");
  }

  @Test
  void recreatedSourceIsNotTheOriginal() {
    cluster.hasStamp("a", "data", cluster.volume("data").stamp());
    progress = start(true);
    stopTasks();

    observe("complete", "complete");
    assertThat(describe(next())).isEqualTo("Abort VolumeNotBoundInstance");

    progress =
        progress.withObserved(
            new MoveProgress.Observation(
                StoredVolumes.parse("complete", ATTEMPT),
                cluster.volume("data").stamp(),
                StoredVolumes.parse("complete", ATTEMPT),
                List.of()));
    assertThat(describe(next())).isEqualTo("Delete");
  }
}
