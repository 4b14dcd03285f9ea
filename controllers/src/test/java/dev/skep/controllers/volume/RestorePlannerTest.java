package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeRestore.Phase;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import dev.skep.controllers.volume.RestoreProgress.Stage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores the volume {@code data} on node a. */
class RestorePlannerTest {
  private static final Id ID = Samples.id("restore");

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a").put(Samples.backup("nightly", "data"));
  private final VolumeCluster cluster = new VolumeCluster(fixture);
  private RestoreProgress progress = start(Phase.DOWNLOADING);

  RestorePlannerTest() {
    cluster.hasVolumes("a", "data");
  }

  private VolumeRestore enter(Phase phase) {
    VolumeRestore restore =
        new VolumeRestore(
            ID, "data", "data", "snapshot", Samples.id("a"), phase, fixture.now(), "");
    fixture.put(
        fixture.state().backup(Samples.id("nightly")).orElseThrow().withRestores(List.of(restore)));
    return restore;
  }

  private RestoreProgress start(Phase phase) {
    return RestoreProgress.start(enter(phase), fixture.state().term());
  }

  private void observe(String volume, String staging, String... containers) {
    progress =
        progress.withObserved(
            new RestoreProgress.Observation(
                StoredVolumes.parse(volume, ID),
                StoredVolumes.parse(staging, ID),
                List.of(containers)));
  }

  private RestoreStep next() {
    return RestorePlanner.next(fixture.state(), progress);
  }

  /** Checks a step, and records that it has succeeded. */
  private void perform(RestoreStep step, String expected) {
    assertThat(describe(step)).isEqualTo(expected);
    progress = progress.after(step);
  }

  private void inspectAndPerform(String volume, String staging, String expected) {
    perform(next(), "Inspect");
    observe(volume, staging);
    perform(next(), expected);
  }

  private static String describe(RestoreStep step) {
    return switch (step) {
      case RestoreStep.Abort abort -> "Abort " + abort.cause().code();
      case RestoreStep.Complete complete -> complete.replaced() ? "Complete replaced" : "Complete";
      default -> step.getClass().getSimpleName();
    };
  }

  @Test
  void downloadsStopsAndExchangesInOrder() {
    fixture.service("db", 1, SpecModifier.volume("data"));
    cluster.settle();
    inspectAndPerform("complete", "incomplete earlier", "Delete");
    perform(next(), "Download");
    perform(next(), "Advance");

    enter(Phase.STOPPING);
    fixture.put(cluster.volume("data").withHold(new Volume.Hold(ID, null)));
    perform(next(), "Wait");
    cluster.settleAfter(Duration.ofSeconds(1));
    inspectAndPerform("complete", "incomplete staging", "Advance");

    enter(Phase.SWITCHING);
    inspectAndPerform("complete", "incomplete staging", "Exchange");
    inspectAndPerform("complete", "incomplete staging", "Keep");
    inspectAndPerform("complete", "complete staging", "Complete replaced");
  }

  @Test
  void newVolumeIsBoundOnceItsNodeListsIt() {
    progress = start(Phase.SWITCHING);
    cluster.hasVolumes("a");

    inspectAndPerform("none", "incomplete staging", "Create");
    inspectAndPerform("incomplete ID", "incomplete staging", "Exchange");
    inspectAndPerform("incomplete ID", "incomplete staging", "MarkComplete");
    inspectAndPerform("complete ID", "incomplete staging", "Delete");
    inspectAndPerform("complete ID", "none", "Wait");
    cluster.hasVolumes("a", "data");
    inspectAndPerform("complete ID", "none", "Complete");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # phase,     stage,      volume,           staging,      step
          DOWNLOADING, STARTED,    complete,         none,         Download
          DOWNLOADING, STARTED,    none,             none,         Download
          DOWNLOADING, STARTED,    complete,         complete s,   Delete
          DOWNLOADING, STARTED,    nfs,              none,         Abort VolumeNotReplaceable
          DOWNLOADING, STARTED,    device,           none,         Abort VolumeNotReplaceable
          STOPPING,    STARTED,    complete,         incomplete s, Advance
          STOPPING,    DOWNLOADED, complete,         none,         Abort VolumeCopyDeleted
          STOPPING,    DOWNLOADED, device,           incomplete s, Abort VolumeNotReplaceable
          # A staging volume without a copy ID was deleted and created again.
          STOPPING,    DOWNLOADED, complete,         complete,     Abort VolumeCopyDeleted
          SWITCHING,   STARTED,    complete,         complete,     Abort VolumeCopyDeleted
          SWITCHING,   STARTED,    none,             complete,     Abort VolumeCopyDeleted
          SWITCHING,   CREATED,    incomplete ID,    complete,     Abort VolumeCopyDeleted
          # A new leader cannot know whether the data has been exchanged.
          SWITCHING,   STARTED,    complete ID,      incomplete s, Exchange
          SWITCHING,   STARTED,    complete ID,      none,         Exchange
          SWITCHING,   STARTED,    none,             none,         Abort VolumeCopyDeleted
          SWITCHING,   CREATED,    none,             incomplete s, Abort VolumeCopyDeleted
          SWITCHING,   EXCHANGED,  none,             incomplete s, Abort VolumeCopyDeleted
          SWITCHING,   EXCHANGED,  complete,         incomplete s, Keep
          SWITCHING,   EXCHANGED,  complete other,   incomplete s, Keep
          SWITCHING,   EXCHANGED,  complete,         complete s,   Keep
          SWITCHING,   EXCHANGED,  incomplete other, incomplete s, MarkComplete
          SWITCHING,   EXCHANGED,  complete ID,      incomplete s, Delete
          SWITCHING,   EXCHANGED,  complete,         none,         Complete
          """)
  void stepDependsOnThePhaseAndBothVolumes(
      Phase phase, Stage stage, String volume, String staging, String step) {
    progress = start(phase).withStage(stage);
    observe(volume, staging);

    assertThat(describe(next())).isEqualTo(step);
  }

  @Test
  void dataIsNotExchangedWhileAContainerUsesIt() {
    progress = start(Phase.STOPPING);
    observe("complete", "incomplete s", "psql");

    assertThat(describe(next())).isEqualTo("Abort VolumeUsedByContainer");
  }

  @Test
  void observationFromAnEarlierPhaseIsIgnored() {
    progress = start(Phase.STOPPING);
    observe("complete", "incomplete s");
    enter(Phase.SWITCHING);

    assertThat(describe(next())).isEqualTo("Inspect");
  }

  @ParameterizedTest
  @CsvSource({
    "DOWNLOADING, true, 30, Retry",
    "DOWNLOADING, true, 31, Abort VolumeStepFailed",
    "DOWNLOADING, false, 1, Abort VolumeStepFailed",
    "SWITCHING, true, 1000, Retry",
    "SWITCHING, false, 1, Abort VolumeStepFailed"
  })
  void onlyAnUnreachableNodeIsRetried(Phase phase, boolean unreachable, int count, String step) {
    progress = start(phase);
    for (int i = 0; i < count; i++) {
      progress = progress.afterFailure(new StepFailure("error", unreachable));
    }

    assertThat(describe(next())).isEqualTo(step);
  }

  @ParameterizedTest
  @CsvSource({"DOWNLOADING, 1", "STOPPING, 1", "SWITCHING, 0"})
  void cleanupDeletesTheStagingVolumeOnlyAfterAFailureBeforeTheSwitch(Phase phase, int count) {
    VolumeRestore restore = enter(phase);
    VolumeInventory inventory =
        VolumeInventory.of(List.of("data"), List.of())
            .withIncomplete(Map.of(restore.stagingVolume(), restore.stagingCopy(1)));
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id("a"), fixture.node("a").description().withVolumes(inventory)));
    assertThat(CleanupPlanner.failedDownloads(fixture.state())).isEmpty();

    fixture.put(
        fixture
            .state()
            .backup(Samples.id("nightly"))
            .orElseThrow()
            .replace(restore.fail(ReasonCode.VOLUME_OPERATION_CANCELED.of())));
    fixture.apply(new Mutation.StartTerm(progress.term() + 1, Samples.id("a")));
    fixture.node("a", Node.State.READY);

    assertThat(CleanupPlanner.failedDownloads(fixture.state())).hasSize(count);
  }

  @Test
  void deposedLeaderDoesNothing() {
    observe("complete", "incomplete s");
    fixture.apply(new Mutation.StartTerm(progress.term() + 1, Samples.id("a")));

    assertThat(describe(next())).isEqualTo("Done");
  }

  @Test
  void downloadThatWaitsForABackupGivesWayToDiskPressure() {
    fixture.service("db", 1, SpecModifier.volume("data"));
    cluster.settle();
    inspectAndPerform("complete", "none", "Download");
    fixture.put(
        cluster
            .volume("data")
            .withHold(new Volume.Hold(Samples.id("run"), fixture.now().plusSeconds(600))));
    perform(next(), "Wait");

    DiskPressure pressure = new DiskPressure(DiskPressure.Content.VOLUMES, false, 90);
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id("a"), fixture.node("a").description().withDiskPressure(pressure)));

    perform(next(), "Abort VolumeOperationNodeUnavailable");
  }

  @Test
  void stagingVolumeOfADeposedLeaderIsNotExchanged() {
    VolumeRestore restore = enter(Phase.SWITCHING).withDownloadTerm(5);
    fixture.put(
        fixture.state().backup(Samples.id("nightly")).orElseThrow().withRestores(List.of(restore)));
    progress = RestoreProgress.start(restore, fixture.state().term());

    inspectAndPerform("complete", "incomplete ID-staging-4", "Abort VolumeCopyDeleted");
    inspectAndPerform("complete", "incomplete ID-staging-5", "Exchange");
  }
}
