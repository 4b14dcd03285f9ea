package dev.skep.admission.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.api.Id;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeRestore.Phase;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests backup runs and restores of a volume named {@code data}, which a task uses on node a. */
class BackupAdmissionTest {
  private static final Node A = Samples.node("a");
  private static final Node B = Samples.node("b");
  private static final Task TASK = Samples.task("db", 1);
  private static final Operation RUN =
      (state, request) -> BackupAdmission.run(state, request, "nightly");
  private static final Operation CANCEL_RUN =
      (state, request) -> BackupAdmission.cancel(state, request, "nightly");
  private static final Operation RESTORE_ON_B =
      (state, request) ->
          VolumeRestoreAdmission.start(
              state, request, "data", new VolumeRestoreRequest("nightly", "snapshot", "data", "b"));
  private static final Operation CANCEL_RESTORE =
      (state, request) -> VolumeRestoreAdmission.cancel(state, request, "data");
  private static final Operation MOVE_TO_B =
      (state, request) -> MoveAdmission.start(state, request, "data", "b", false);

  private final AdmissionFixture cluster =
      AdmissionFixture.with(
              new Mutation.Put(A),
              new Mutation.Put(B),
              new Mutation.Put(Samples.backup("nightly", "data")))
          .and(Samples.create(SpecModifier.volume("data").apply(Samples.spec("db", 1))))
          .and(
              List.of(
                  new Mutation.Put(TASK),
                  new Mutation.AssignTask(TASK.id(), A.id(), "", List.of("data"))));

  private ScheduledBackup backup() {
    return BackupAdmission.find(cluster.state(), "nightly");
  }

  private VolumeRestore restore() {
    return backup().restores().getLast();
  }

  private Volume data() {
    return cluster.state().volumeByName("data").orElseThrow();
  }

  private Id startRun() {
    cluster.request(RUN);
    JobHistory history = backup().history();
    cluster.and(
        List.of(
            new Mutation.Put(
                backup()
                    .withHistory(
                        history.replace(history.runs().getLast().start(cluster.state().time()))))));
    return backup().runId().orElseThrow();
  }

  private static Operation hold(Id run, Node node) {
    return (state, request) ->
        BackupAdmission.hold(state, request, run, node, List.of("data"), Duration.ofMinutes(1));
  }

  private void record(Id run, Result result) {
    cluster.request(
        (state, request) -> BackupAdmission.record(state, request, run, List.of(result)));
  }

  private Phase advance() {
    cluster.request((state, request) -> VolumeRestoreAdmission.advance(state, request, restore()));
    return restore().phase();
  }

  private void markDown(Node node) {
    cluster.and(
        List.of(new Mutation.ReportNode(node.id(), new Node.Status(Node.State.DOWN, "", ""))));
  }

  @Test
  void onlyOneRunCanBeUnfinished() {
    assertThat(cluster.rejection(CANCEL_RUN).message()).contains("is not running");
    cluster.request(RUN);
    assertThat(cluster.rejection(RUN).message()).contains("run 1 of backup nightly is queued");
  }

  @Test
  void canceledRunCannotAffectTheNextRun() {
    Id canceled = startRun();
    cluster.request(CANCEL_RUN);
    startRun();
    cluster.request(hold(canceled, A));
    record(canceled, Result.saved(new SavedSnapshot("data", "late", A.id(), Instant.EPOCH, false)));
    assertThat(data().hold()).isNull();
    assertThat(backup().results()).isEmpty();
  }

  @Test
  void holdRequiresTheBoundNodeAndCannotBeExtended() {
    Id run = startRun();
    assertThat(cluster.evaluate(hold(run, B)).changesNothing()).isTrue();
    cluster.request(hold(run, A));
    assertThat(cluster.evaluate(hold(run, A)).changesNothing()).isTrue();
    cluster.and(
        List.of(
            new Mutation.DescribeNode(
                A.id(),
                A.description().withVolumes(VolumeInventory.of(List.of("data"), List.of())))));
    cluster.request(MOVE_TO_B);
    assertThat(data().isHeldBy(run)).isTrue();
  }

  @Test
  void lateSnapshotDoesNotReplaceAFailure() {
    Id run = startRun();
    record(run, Result.failed("data", "expired"));
    record(run, Result.saved(new SavedSnapshot("data", "late", A.id(), Instant.EPOCH, false)));
    assertThat(backup().results()).containsExactly(Result.failed("data", "expired"));
  }

  @Test
  void restoreWaitsForTheRunAndTheTasksBeforeItChangesTheBinding() {
    startRun();
    cluster.request(RESTORE_ON_B);
    assertThat(advance()).isEqualTo(Phase.DOWNLOADING);
    cluster.request(CANCEL_RUN);
    assertThat(advance()).isEqualTo(Phase.STOPPING);
    assertThat(advance()).isEqualTo(Phase.STOPPING);
    cluster.and(
        List.of(
            new Mutation.ReportTask(TASK.id(), A.id(), Task.Status.of(TaskState.SHUTDOWN, ""))));
    assertThat(advance()).isEqualTo(Phase.SWITCHING);
    assertThat(data().node()).isEqualTo(A.id());
    cluster.request(
        (state, request) -> VolumeRestoreAdmission.complete(state, request, restore(), false));
    assertThat(data().node()).isEqualTo(B.id());
  }

  @Test
  void switchCanBeCanceledOnlyIfItsNodeIsDownAndKeepsTheBinding() {
    markDown(A);
    cluster.request(RESTORE_ON_B);
    advance();
    advance();
    VolumeRestore switching = restore();
    assertThat(cluster.rejection(CANCEL_RESTORE).message()).contains("already switching");
    markDown(B);
    cluster.request(CANCEL_RESTORE);
    cluster.request(
        (state, request) -> VolumeRestoreAdmission.complete(state, request, switching, false));
    assertThat(data().node()).isEqualTo(A.id());
    assertThat(cluster.rejection(RESTORE_ON_B).message()).contains("not ready");
  }

  @Test
  void historyKeepsTheRestoreWhoseDownloadRemains() {
    cluster.request(RESTORE_ON_B);
    cluster.request(CANCEL_RESTORE);
    VolumeRestore failed = restore();
    VolumeInventory download =
        VolumeInventory.EMPTY.withIncomplete(Map.of(failed.stagingVolume(), failed.stagingCopy(1)));
    cluster.and(List.of(new Mutation.DescribeNode(B.id(), B.description().withVolumes(download))));

    for (int i = 0; i <= ScheduledBackup.MAX_RESTORES; i++) {
      cluster.request(RESTORE_ON_B);
      cluster.request(CANCEL_RESTORE);
    }

    assertThat(backup().restores()).hasSize(ScheduledBackup.MAX_RESTORES).contains(failed);
  }

  @Test
  void restoreExcludesMovesAndOtherRestores() {
    cluster.request(RESTORE_ON_B);
    assertThat(cluster.rejection(RESTORE_ON_B).message()).contains("is being restored");
    assertThat(cluster.rejection(MOVE_TO_B).message()).contains("is being restored");
  }

  @Test
  void backupMustBeNamedIfSeveralCoverTheVolume() {
    assertThat(VolumeRestoreAdmission.selectBackup(cluster.state(), "", "data"))
        .isEqualTo(backup());
    cluster.and(List.of(new Mutation.Put(Samples.backup("all", "*"))));
    assertThatThrownBy(() -> VolumeRestoreAdmission.selectBackup(cluster.state(), "", "data"))
        .hasMessageContaining("several backups");
  }

  @ParameterizedTest
  @CsvSource({"23, ''", "24, locked"})
  void deferredRetentionFailsTheRunOnlyAfterADay(int hours, String error) {
    Id run = startRun();
    SavedSnapshot snapshot = new SavedSnapshot("data", "1", A.id(), Instant.EPOCH, false);
    cluster.request((state, request) ->
        BackupAdmission.record(
            state, request, run, List.of(ScheduledBackup.Result.saved(snapshot))));
    Operation defer =
        (state, request) ->
            BackupAdmission.deferPrune(state, request, run, List.of("data"), "locked");
    cluster.request(defer);
    Instant since =
        Objects.requireNonNull(backup().retentionDeferredSince()).minus(Duration.ofHours(hours));
    cluster.and(List.of(new Mutation.Put(backup().withRetentionDeferredSince(since))));

    cluster.request(defer);

    assertThat(backup().results().getFirst().error()).isEqualTo(error);
    assertThat(backup().retentionDeferredSince()).isEqualTo(since);
  }
}
