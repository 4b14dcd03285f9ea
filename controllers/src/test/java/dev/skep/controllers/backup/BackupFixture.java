package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.StoredVolume;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.backup.BackupObservation.CaptureStatus;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A cluster with one node, {@code a}, and a backup of the volume {@code data}. The test acts as the
 * leader's background task.
 */
record BackupFixture(ClusterFixture fixture, VolumeCluster cluster) {
  static final Duration DOWNTIME = Duration.ofMinutes(5);

  static final SavedSnapshot SNAPSHOT =
      new SavedSnapshot("data", "snapshot", Samples.id("a"), Instant.EPOCH, false);

  static BackupFixture create() {
    ClusterFixture fixture = ClusterFixture.nodes("a").put(Samples.backup("nightly", "data"));
    VolumeCluster cluster = new VolumeCluster(fixture);
    cluster.hasVolumes("a", "data");
    return new BackupFixture(fixture, cluster);
  }

  /** Runs a service {@code db} that mounts the volume and stops for backups. */
  void deploy(SpecModifier... modifiers) {
    fixture.service(
        "db",
        1,
        SpecModifier.volume("data"),
        SpecModifier.stopForBackup(DOWNTIME),
        spec -> SpecModifier.applyAll(spec, modifiers));
    cluster.settle();
  }

  ScheduledBackup backup() {
    return fixture.state().backup(Samples.id("nightly")).orElseThrow();
  }

  JobHistory.Run lastRun() {
    return backup().history().runs().getLast();
  }

  BackupStep next() {
    return next(Map.of());
  }

  BackupStep next(Map<ContainerId, BackupObservation.CommandStatus> commands) {
    return next(commands, Map.of(), Set.of());
  }

  /** Returns the next step if the capture of {@code data} has a status. */
  BackupStep next(CaptureStatus capture) {
    return next(Map.of(), Map.of("data", capture), Set.of());
  }

  /** Returns the next step that is not an inspection. All volumes exist and have no containers. */
  BackupStep next(
      Map<ContainerId, BackupObservation.CommandStatus> commands,
      Map<String, CaptureStatus> captures,
      Set<String> reserved) {
    BackupStep step =
        BackupPlanner.next(
            fixture.state(),
            backup(),
            new BackupObservation(commands, Map.of(), captures, reserved));
    return step instanceof BackupStep.Inspect
        ? BackupPlanner.next(
            fixture.state(),
            backup(),
            new BackupObservation(
                commands,
                step.targets().stream()
                    .collect(Collectors.toMap(name -> name, name -> existing(name, List.of()))),
                captures,
                reserved))
        : step;
  }

  static BackupObservation.VolumeStatus existing(String name, List<String> writers) {
    return new BackupObservation.VolumeStatus(
        Optional.of(new StoredVolume(name, Map.of(), Map.of(), true, "", false, "")),
        writers,
        false);
  }

  void change(UnaryOperator<ScheduledBackup> change) {
    fixture.put(change.apply(backup()));
    cluster.settle();
  }

  void configure(UnaryOperator<BackupSpec> change) {
    change(backup -> backup.withSpec(change.apply(backup.spec())));
  }

  void startRun() {
    change(backup -> backup.withHistory(backup.history().enqueue(null)));
  }

  /** Holds the volume without running the controllers. */
  void hold() {
    fixture.put(
        cluster
            .volume("data")
            .withHold(
                new Volume.Hold(backup().runId().orElseThrow(), fixture.now().plus(DOWNTIME))));
  }

  /** Starts a run and stops the service for it. */
  void stopService() {
    startRun();
    hold();
    cluster.runControllers();
    fixture.advanceTime(Duration.ofSeconds(1));
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();
  }

  /** Records a complete snapshot. */
  void save() {
    change(backup ->
        backup
            .addResults(List.of(ScheduledBackup.Result.saved(SNAPSHOT).withComplete(true)))
            .addLastSnapshot(SNAPSHOT));
  }

  VolumeRestore startRestore(VolumeRestore.Phase phase) {
    VolumeRestore restore =
        new VolumeRestore(
            Samples.id("restore"),
            "data",
            "data",
            "snapshot",
            Samples.id("a"),
            phase,
            fixture.now(),
            "");
    change(backup -> backup.withRestores(List.of(restore)));
    return restore;
  }
}
