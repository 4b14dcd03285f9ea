package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Verification;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.gc.VolumeCleanupGcController;
import dev.skep.controllers.gc.VolumeCleanupGcController.Scope;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the runs and restores of a backup, and the conditions that result from them. */
class BackupControllerTest {
  private final BackupFixture backups = BackupFixture.create();
  private final ClusterFixture fixture = backups.fixture();
  private final VolumeCluster cluster = backups.cluster();

  @Test
  void oneRunMakesUpForMissedDueTimes() {
    backups.configure(spec -> spec.withSchedule("0 * * * *"));
    assertThat(backups.backup().history().runs()).isEmpty();
    cluster.settleAfter(Duration.ofHours(3));
    backups.save();
    assertThat(backups.backup().history().runs()).hasSize(1);
    assertThat(backups.backup().lastSuccess()).isEqualTo(fixture.now());
  }

  @Test
  void scheduleThatARestoreSuspendedStartsNoRunAndIsDegraded() {
    removeSecretReferences();
    backups.configure(spec -> spec.withSchedule("0 * * * *"));
    backups.change(backup -> backup.withHistory(backup.history().withSuspended(true)));
    cluster.settleAfter(Duration.ofHours(3));

    assertThat(backups.backup().history().runs()).isEmpty();
    assertThat(condition()).isEqualTo("Degraded RestoreUnconfirmed");
  }

  @Test
  void runStartsWhenAnotherRunOnItsRepositoryTimesOut() {
    ScheduledBackup other =
        Samples.backup("other", "data").withHistory(JobHistory.EMPTY.enqueue(null));
    fixture.put(other);
    backups.startRun();
    assertThat(backups.lastRun().state()).isEqualTo(JobHistory.State.QUEUED);
    cluster.settleAfter(other.spec().timeout());
    assertThat(backups.lastRun().state()).isEqualTo(JobHistory.State.RUNNING);
  }

  @Test
  void expiredHoldFailsTheRunAndStartsTheService() {
    backups.deploy();
    backups.stopService();
    cluster.settleAfter(BackupFixture.DOWNTIME);
    assertThat(backups.lastRun().message()).contains(BackupPlanner.DOWNTIME_EXCEEDED);
    assertThat(backups.backup().lastSuccess()).isNull();
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void holdEndsWhenItsNodeGoesDown() {
    backups.deploy();
    backups.stopService();

    fixture.node("a", Node.State.DOWN);
    cluster.settleAfter(Duration.ofSeconds(1));

    assertThat(backups.lastRun().message()).contains("node a is down");
    assertThat(fixture.state().volumeByName("data").orElseThrow().hold()).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "DOWNLOADING, DOWN, 0, FAILED",
    "STOPPING, READY, 5, STOPPING",
    "STOPPING, READY, 6, FAILED",
    "SWITCHING, DOWN, 6, SWITCHING"
  })
  void restoreInPlaceFailsOnlyBeforeItSwitches(
      VolumeRestore.Phase phase, Node.State node, int hours, VolumeRestore.Phase expected) {
    backups.startRestore(phase);
    fixture.node("a", node);
    cluster.settleAfter(Duration.ofHours(hours));
    assertThat(backups.backup().restores().getFirst().phase()).isEqualTo(expected);
  }

  @Test
  void conditionReportsMissingSecretsAndVolumesBeforeARun() {
    assertThat(condition()).isEqualTo("Degraded SecretNotFound");
    removeSecretReferences();
    assertThat(condition()).isEqualTo("Healthy Idle");
    backups.configure(spec -> spec.withVolumes(List.of("typo-*")));
    assertThat(condition()).isEqualTo("Degraded VolumeUnavailable");
  }

  @ParameterizedTest
  @CsvSource({"pr-1_data", "pr-1_*", "pr-*"})
  void backupOfAnEndedStackStaysHealthyAndDoesNotRun(String entry) {
    removeSecretReferences();
    backups.configure(spec -> spec.withVolumes(List.of(entry)).withSchedule("0 0 * * *"));
    assertThat(condition()).isEqualTo("Degraded VolumeUnavailable");
    fixture.put(
        VolumeCleanup.of("pr-1", StackExpiry.starting(Samples.id("owner"), Duration.ofDays(1))));

    cluster.settleAfter(VolumeCleanup.RETENTION.multipliedBy(2));
    fixture.reconcile(new VolumeCleanupGcController(), Scope.VOLUME_CLEANUPS);
    assertThat(condition()).isEqualTo("Healthy Idle");
    assertThat(backups.backup().history().runs()).isEmpty();

    backups.configure(spec -> spec.withVolumes(List.of("pr-10_data")));
    assertThat(condition()).isEqualTo("Degraded VolumeUnavailable");
    fixture.reconcile(new VolumeCleanupGcController(), Scope.VOLUME_CLEANUPS);
    assertThat(fixture.state().count(Kind.VOLUME_CLEANUP)).isZero();
  }

  @Test
  void conditionStaysDegradedUntilARunSucceeds() {
    removeSecretReferences();
    backups.startRun();
    assertThat(condition()).isEqualTo("Healthy Running");
    cluster.settleAfter(backups.backup().spec().timeout());
    backups.startRun();
    assertThat(condition()).isEqualTo("Degraded BackupFailed");
    backups.save();
    assertThat(condition()).isEqualTo("Healthy Idle");
  }

  @Test
  void volumeIsUnavailableSinceItsNodeWentDown() {
    removeSecretReferences();
    cluster.settleAfter(Duration.ofMinutes(6));
    fixture.node("a", Node.State.DOWN);

    HealthView health = new ClusterHealth(fixture.state(), fixture.now()).of(backups.backup());

    assertThat(health.reason()).isEqualTo("VolumeUnavailable");
    assertThat(health.since()).isEqualTo(fixture.now());
  }

  @Test
  void volumeIsUnavailableSinceItWasDeleted() {
    removeSecretReferences();
    backups.deploy();
    cluster.settleAfter(Duration.ofMinutes(6));
    fixture.put(cluster.volume("data").withMissing(true));

    HealthView health = new ClusterHealth(fixture.state(), fixture.now()).of(backups.backup());

    assertThat(health.message()).isEqualTo("volume data was deleted on node a");
    assertThat(health.since()).isEqualTo(cluster.volume("data").meta().updatedAt());
  }

  @Test
  void conditionOfALostVolumeAdvisesItsNewerStandbyCopy() {
    removeSecretReferences();
    backups.deploy();
    backups.startRun();
    backups.save();
    fixture.put(Samples.node("b"));
    Standby.Copy copy = new Standby.Copy(Samples.id("b"), "b", "copy");
    Instant later = fixture.now().plusSeconds(60);
    Standby.Round round = new Standby.Round(copy, Samples.id("round"), later, Duration.ZERO, 0);
    fixture.put(
        cluster.volume("data").withMissing(true).withStandby(Standby.NONE.withLatest(round)));

    HealthView health = new ClusterHealth(fixture.state(), fixture.now()).of(backups.backup());

    assertThat(health.message())
        .containsSubsequence("volume failover", "last resort", "volume restore");
  }

  @Test
  void conditionReportsARestoreWhoseNodeIsDown() {
    removeSecretReferences();
    backups.startRestore(VolumeRestore.Phase.SWITCHING);
    assertThat(condition()).isEqualTo("Progressing Restoring");
    fixture.node("a", Node.State.DOWN);
    assertThat(condition()).isEqualTo("Degraded VolumeUnavailable");
  }

  private void removeSecretReferences() {
    backups.configure(spec -> spec.withRepository(spec.repository().withSecrets(Map.of())));
  }

  private String condition() {
    HealthView health = new ClusterHealth(fixture.state(), fixture.now()).of(backups.backup());
    return health.state() + " " + health.reason();
  }

  private Verification verification() {
    return backups.backup().verification();
  }

  private void verify(String error) {
    backups.change(backup ->
        backup.withVerification(
            backup.verification().addResult(new Verification.Result("data", "snapshot", error))));
  }

  @Test
  void verificationAvoidsDiskPressureUnlessTheRepositoryIsADirectory() {
    removeSecretReferences();
    backups.configure(spec -> spec.withVerifySchedule("0 * * * *"));
    cluster.settleAfter(Duration.ofHours(3));
    backups.startRun();
    backups.save();
    Node full = fixture.state().node(Samples.id("a")).orElseThrow();
    DiskPressure pressure = new DiskPressure(DiskPressure.Content.VOLUMES, false, 90);
    fixture.apply(
        new Mutation.DescribeNode(full.id(), full.description().withDiskPressure(pressure)));
    ScheduledBackup local = backups.backup();
    ScheduledBackup remote =
        local.withSpec(local.spec().withRepository(local.spec().repository().withUrl("s3:host/a")));
    var onFullNode = new VerificationPlanner.Step.Restore(BackupFixture.SNAPSHOT, full.id());
    assertThat(VerificationPlanner.next(fixture.state(), remote)).contains(onFullNode);

    fixture.put(Samples.node("b").withRole(Node.Role.MANAGER));

    assertThat(VerificationPlanner.next(fixture.state(), remote))
        .contains(new VerificationPlanner.Step.Restore(BackupFixture.SNAPSHOT, Samples.id("b")));
    assertThat(VerificationPlanner.next(fixture.state(), local)).contains(onFullNode);
  }

  @Test
  void verificationWaitsForTheFirstSnapshotAndDegradesTheBackupUntilItSucceeds() {
    removeSecretReferences();
    backups.configure(spec -> spec.withVerifySchedule("0 * * * *"));
    cluster.settleAfter(Duration.ofHours(3));
    assertThat(verification().history().runs()).isEmpty();
    backups.startRun();
    backups.save();
    assertThat(condition()).isEqualTo("Healthy Verifying");
    assertThat(VerificationPlanner.next(fixture.state(), backups.backup()))
        .contains(new VerificationPlanner.Step.Restore(BackupFixture.SNAPSHOT, Samples.id("a")));

    verify("pack is damaged");
    backups.startRun();
    backups.save();
    assertThat(condition()).isEqualTo("Degraded VerificationFailed");

    cluster.settleAfter(Duration.ofHours(1));
    verify("");
    assertThat(condition()).isEqualTo("Healthy Idle");
    assertThat(verification().lastSuccess()).isEqualTo(fixture.now());
  }

  @Test
  void runStartsWhenAVerificationTimesOut() {
    backups.change(backup ->
        backup
            .addLastSnapshot(BackupFixture.SNAPSHOT)
            .withVerification(Verification.NONE.withHistory(JobHistory.EMPTY.enqueue(null))));
    backups.startRun();
    assertThat(backups.lastRun().state()).isEqualTo(JobHistory.State.QUEUED);
    cluster.settleAfter(backups.backup().spec().timeout());
    assertThat(verification().history().runs().getLast().state())
        .isEqualTo(JobHistory.State.TIMED_OUT);
    assertThat(backups.lastRun().state()).isEqualTo(JobHistory.State.RUNNING);
  }

  @Test
  void suspendedBackupIsNotVerified() {
    backups.change(backup -> backup.addLastSnapshot(BackupFixture.SNAPSHOT));
    backups.configure(spec -> spec.withVerifySchedule("0 * * * *").withSuspend(true));
    cluster.settleAfter(Duration.ofHours(3));
    backups.configure(spec -> spec.withSuspend(false));
    assertThat(verification().history().runs()).isEmpty();
  }
}
