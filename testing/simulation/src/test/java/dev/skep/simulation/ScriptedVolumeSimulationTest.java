package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.SwitchoverAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeRestore.Phase;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.LastBackup;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeCopy;
import dev.skep.api.volume.VolumeHistory;
import dev.skep.simulation.Invariant.Commit;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Scripts situations that {@link VolumeSimulationTest} rarely produces. */
class ScriptedVolumeSimulationTest
    implements ScriptedSimulation<ScriptedVolumeSimulationTest.Script> {
  private static final List<Consumer<Script>> SCRIPTS =
      List.of(
          script -> script.restoreDoesNotSwitchToARecreatedStagingVolume(Phase.STOPPING),
          script -> script.restoreDoesNotSwitchToARecreatedStagingVolume(Phase.SWITCHING),
          Script::taskStartsAfterDeletedVolumeIsRestored,
          Script::taskWaitsForTheNewerCopyAfterAClusterRestore,
          Script::taskWaitsForANodeThatIsDownAfterAClusterRestore,
          Script::taskWaitsForAnUnassignedWriterAfterAClusterRestore,
          Script::taskWaitsForThePromotedCopyAfterAForcedCluster,
          Script::taskWaitsForAStandbyThatIsDownAfterAForcedCluster,
          Script::saveThatOutlastsItsRunIsIgnored,
          Script::backupWaitsForASlowStop,
          Script::saveIsRepeatedAfterATaskThatHasBeenDeleted,
          Script::failoverJustAfterASwitchoverPromotesTheFormerPrimary,
          Script::rebootHandsOverToTheStandby,
          Script::drainFormsNoMajority,
          Script::dependentRunsUntilItsDependencySwitchesOver,
          Script::primaryThatGoesBackInTimeFailsOver,
          Script::firstRemedyIsASnapshotThatIsNewerThanTheStandby,
          script -> script.serviceThatCannotStartReturnsToThePrimary(false),
          script -> script.serviceThatCannotStartReturnsToThePrimary(true),
          script -> script.failbackKeepsAWriteToThePromotedCopy(false),
          script -> script.failbackKeepsAWriteToThePromotedCopy(true),
          Script::restoreThatFailsAfterItsExchangeIsDetected,
          Script::taskWaitsUntilTheLeaderHasRuledOutAFailback,
          Script::firstRemedyNamesTheSourceOfAMoveThatIsNewerThanTheSnapshot,
          Script::retentionKeepsTheSnapshotsFromBeforeARestore,
          Script::removedStandbyKeepsTheOnlyCopy,
          Script::lateDeletionSparesTheCopyOfTheNextLeader,
          Script::volumesOfAServiceAreRestoredTogetherOrNotAtAll);

  @Test
  void everyScriptPasses() {
    checkOutcomes();
  }

  @Override
  public List<Consumer<Script>> scripts() {
    return SCRIPTS;
  }

  @Override
  public Script start(SimWorld world) {
    return new Script(world);
  }

  /** A cluster without faults, in which a task is writing to {@link #VOLUME}. */
  static final class Script {
    private static final String VOLUME = "files";

    /** The volume that {@link VolumeCluster#RESTORED_BACKUP} saves. */
    private static final String SAVED_VOLUME = "db";

    /** Maximum time in milliseconds that a script waits for a situation. */
    private static final long TIMEOUT = 120_000;

    private final SimWorld world;
    private final VolumeCluster cluster;

    Script(SimWorld world) {
      this.world = world;
      cluster = new VolumeCluster(world, Set.of());
      world.stopFaults();
      awaitWriter(VOLUME);
      await("all nodes are ready", () -> cluster.state().nodes().allMatch(Node::acceptsTasks));
    }

    void restoreDoesNotSwitchToARecreatedStagingVolume(Phase phase) {
      SimHost host = host();
      SimVolume.Content before = data().content;
      restore(host);
      VolumeRestore restore = awaitRestore(phase);

      assertThat(cluster.delete(restore.stagingVolume(), host, true)).isTrue();

      assertThat(awaitRestore(Phase.FAILED).failure())
          .matches(failure -> failure.has(ReasonCode.VOLUME_COPY_DELETED));
      awaitWriter(VOLUME);
      assertThat(data().content.includes(before)).as("the previous data is in use").isTrue();
    }

    void taskStartsAfterDeletedVolumeIsRestored() {
      SimHost host = host();
      deletePrimary();
      world.submit(ServiceOperations.scale(VOLUME, 1));

      restore(host);

      awaitRestore(Phase.SUCCEEDED);
      SimVolume.Content restored = data().content;
      awaitWriter(VOLUME);
      assertThat(data().content.includes(restored)).as("the snapshot is in use").isTrue();
    }

    void removedStandbyKeepsTheOnlyCopy() {
      addStandby();
      deletePrimary();

      removeStandby();
      world.runFor(30_000);

      assertThat(binding().hasStandbyRounds()).as("the round is kept").isTrue();
    }

    void lateDeletionSparesTheCopyOfTheNextLeader() {
      addStandby();
      world.faultSettings().cleanupDelay = 60_000;
      removeStandby();
      await("the leader sends the deletion", () -> hasOccurred("move cleanup Delete"));
      world.faultSettings().cleanupDelay = 0;
      world.faultInjector().changeLeader();
      await("the copy is deleted", () -> IncompleteCopies.all(cluster.state()).isEmpty());

      addStandby();
      world.runFor(60_000);
    }

    private void removeStandby() {
      world.submit(
          new ServiceOperations(world, world.generator())
              .update(VOLUME, it -> it.withStandby(null)));
    }

    private void deletePrimary() {
      SimHost host = host();
      world.submit(ServiceOperations.scale(VOLUME, 0));
      await("the volume is deleted", () -> cluster.delete(VOLUME, host, false));
      await("the deletion is reported", () -> binding().missing());
    }

    void taskWaitsForTheNewerCopyAfterAClusterRestore() {
      Backup backup = SimClusterRestore.backUp(world);
      SimHost target = move();
      SimVolume.Content latest = data().content;

      SimClusterRestore.start(world, backup);

      awaitRepair(target, latest);
    }

    /** The previous copy is never marked as outdated, so only the other node can reveal that. */
    void taskWaitsForANodeThatIsDownAfterAClusterRestore() {
      Backup backup = SimClusterRestore.backUp(world);
      SimHost source = host();
      world
          .invariants()
          .add(
              new Invariant() {
                @Override
                public void check(Commit commit) {
                  if (world.consensus().restores() == 0 && host() != source) {
                    source.stopAgent();
                  }
                }
              });
      SimHost target = move();
      SimVolume.Content latest = data().content;
      target.crash(false);

      SimClusterRestore.start(world, backup);
      world.runFor(60_000);

      assertThat(binding().hostname()).as("the bound host").isEqualTo(source.name());
      assertThat(binding().newer()).as("the known newer copy").isNull();
      assertThat(source.engine().hasWriter(VOLUME)).as("a task uses the outdated copy").isFalse();
      world.boot(target);
      awaitRepair(target, latest);
    }

    /** The restored state lacks the task that is running, and creates another one. */
    void taskWaitsForAnUnassignedWriterAfterAClusterRestore() {
      // The restore reboots the host of a manager.
      move();
      world.submit(ServiceOperations.scale(VOLUME, 0));
      await("the task is deleted", () -> containers().findAny().isEmpty());
      Backup backup = SimClusterRestore.backUp(world);
      world.submit(ServiceOperations.scale(VOLUME, 1));
      awaitWriter(VOLUME);
      SimEngine.Container writer = containers().findAny().orElseThrow();
      world.faultSettings().stopTime = 60_000;

      SimClusterRestore.start(world, backup);
      await("the cluster is restored", () -> hasOccurred("cluster restored"));
      world.submit(ServiceOperations.scale(VOLUME, 1));

      await("the next container is created", () -> containers().anyMatch(it -> it != writer));
      assertThat(writer.phase()).as("the unassigned container").isEqualTo(SimEngine.Phase.RUNNING);
      await(
          "the next container runs",
          () -> containers().anyMatch(it -> it != writer && it.phase() == SimEngine.Phase.RUNNING));
    }

    void taskWaitsForThePromotedCopyAfterAForcedCluster() {
      SimHost promoted = forceClusterThatLacksAFailover();
      SimVolume.Content latest = data().content;

      awaitRepair(promoted, latest);
    }

    void taskWaitsForAStandbyThatIsDownAfterAForcedCluster() {
      SimHost promoted = forceClusterThatLacksAFailover();
      SimVolume.Content latest = data().content;
      promoted.crash(false);

      await("the cluster is forced", () -> hasOccurred("cluster forced"));
      world.runFor(180_000);
      assertThat(cluster.state().node(promoted.node()).orElseThrow().isDown()).isTrue();
      assertThat(host().engine().hasWriter(VOLUME)).as("a task uses the outdated copy").isFalse();

      world.boot(promoted);
      awaitRepair(promoted, latest);
    }

    /**
     * Fails over while the primary, a manager, is off. Then starts the outage after which a new
     * cluster is forced on that manager, and returns the host with the promoted copy.
     */
    private SimHost forceClusterThatLacksAFailover() {
      SimManager survivor = world.managerAt(host().name()).orElse(world.managers().getFirst());
      SimHost primary = survivor.host();
      world.submit(VolumeOperations.startMove(VOLUME, primary.name(), false));
      await("the volume is on a manager", () -> primary.engine().hasWriter(VOLUME));
      addStandby();
      ClusterState last = cluster.state();
      // The lost rounds put the failover's generation far beyond the revision of that state.
      world.runFor(200_000);
      survivor.kill();
      primary.crash(false);
      await(
          "the primary is down", () -> cluster.state().node(primary.node()).orElseThrow().isDown());
      world.submit("fail over", (state, it) -> FailoverAdmission.start(state, it, VOLUME, null));
      await("the failover ends", () -> host() != primary);
      awaitWriter(VOLUME);
      world.runFor(2_000);
      SimClusterRestore.force(world, last, primary);
      return host();
    }

    private void addStandby() {
      addStandby(Duration.ofSeconds(5));
    }

    /** Without a capture, the service stays stopped during a save, but only for a limited time. */
    void saveThatOutlastsItsRunIsIgnored() {
      awaitWriter(SAVED_VOLUME);
      world.faultSettings().capturesFail = true;
      world.faultSettings().savesBlocked = true;
      world.submit(BackupOperations.run(VolumeCluster.RESTORED_BACKUP));
      await("the service starts during the save", () -> hasOccurred("write during a save"));
      awaitRun(1, JobHistory.State.FAILED);
      world.submit(BackupOperations.run(VolumeCluster.RESTORED_BACKUP));
      awaitRun(2, JobHistory.State.RUNNING);

      world.faultSettings().savesBlocked = false;

      await("the next run saves the stopped volume", () -> hasOccurred("stayed stopped"));
    }

    /** The stop takes longer than the retries of a failed step, but less than the downtime. */
    void backupWaitsForASlowStop() {
      awaitWriter(SAVED_VOLUME);
      world.faultSettings().stopTime = 12_000;

      world.submit(BackupOperations.run(VolumeCluster.RESTORED_BACKUP));

      awaitRun(1, JobHistory.State.SUCCEEDED);
      assertThat(cluster.observed()).contains("captured during a stop");
    }

    void saveIsRepeatedAfterATaskThatHasBeenDeleted() {
      awaitWriter(SAVED_VOLUME);
      removeTasks(SAVED_VOLUME);
      world.submit(
          new ServiceOperations(world, world.generator())
              .update(SAVED_VOLUME, it -> it.withBackup(null)));
      world.runFor(1_000);
      world.faultSettings().savesBlocked = true;
      world.submit(BackupOperations.run(VolumeCluster.RESTORED_BACKUP));
      await("the save starts", () -> hasOccurred("read in place"));
      world.submit(ServiceOperations.scale(SAVED_VOLUME, 1));
      await("a task writes", () -> hasOccurred("write during a save"));
      removeTasks(SAVED_VOLUME);

      world.faultSettings().savesBlocked = false;

      await("the volume is captured", () -> hasOccurred("captured during a pause"));
    }

    private void removeTasks(String service) {
      Id id = cluster.state().serviceByName(service).orElseThrow().id();
      world.submit(ServiceOperations.scale(service, 0));
      await("the tasks are deleted", () -> cluster.state().tasksOfService(id).findAny().isEmpty());
    }

    void failoverJustAfterASwitchoverPromotesTheFormerPrimary() {
      SimHost former = host();
      addStandby();
      world.submit("switch over", (state, it) -> SwitchoverAdmission.start(state, it, VOLUME));
      await("the switchover ends", () -> Standbys.of(binding()).inherited() != null);
      SimHost primary = host();

      primary.crash(false);
      await(
          "the primary is down", () -> cluster.state().node(primary.node()).orElseThrow().isDown());
      await("the copy is registered", () -> Standbys.of(binding()).latest() != null);
      world.submit("fail over", (state, it) -> FailoverAdmission.start(state, it, VOLUME, null));

      await("the copy is promoted", () -> hasOccurred("promoted the former primary"));
      awaitWriter(VOLUME);
      assertThat(host()).isSameAs(former);
    }

    void rebootHandsOverToTheStandby() {
      SimHost primary = move();
      addStandby(Duration.ofHours(1));
      world.runFor(5_000);
      SimVolume.Content latest = data().content;

      primary.depart(Node.Departure.Kind.SHUTDOWN, _ -> primary.crash(false));

      await("the host is off", () -> !primary.isUp());
      assertThat(host()).isNotSameAs(primary);
      awaitWriter(VOLUME);
      assertThat(data().content.includes(latest)).as("all writes are in use").isTrue();
    }

    /** A backup delays the switchover of the dependency. */
    void dependentRunsUntilItsDependencySwitchesOver() {
      awaitWriter(SAVED_VOLUME);
      SimHost source = cluster.hostOf(SAVED_VOLUME).orElseThrow();
      if (host() != source) {
        world.submit(VolumeOperations.startMove(VOLUME, source.name(), false));
        await("the move ends", () -> source.engine().hasWriter(VOLUME));
      }
      ServiceOperations services = new ServiceOperations(world, world.generator());
      Dependency database = new Dependency(SAVED_VOLUME, Condition.SERVICE_STARTED, true, false);
      world.submit(services.update(VOLUME, SpecModifier.dependsOn(database)::apply));
      world.runFor(1_000);
      world.submit(
          services.update(
              SAVED_VOLUME, it -> it.withStandby(StandbySpec.every(Duration.ofHours(1)))));
      addStandby();
      world.runFor(10_000);
      world.faultSettings().savesBlocked = true;
      world.submit(BackupOperations.run(VolumeCluster.RESTORED_BACKUP));
      await("the capture begins", () -> !source.engine().hasWriter(SAVED_VOLUME));
      awaitWriter(SAVED_VOLUME);
      world.runFor(2_000);

      world.submit(VolumeOperations.setAvailability(source.node(), Node.Availability.DRAIN));
      world.runFor(20_000);
      assertThat(binding().isRelocating()).isTrue();
      assertThat(source.engine().hasWriter(VOLUME)).as("the dependent still runs").isTrue();

      world.faultSettings().savesBlocked = false;
      await(
          "both have left",
          () -> host() != source && cluster.hostOf(SAVED_VOLUME).orElseThrow() != source);
      awaitWriter(VOLUME);
    }

    /** The only possible node of the standby has another of the three members. */
    void drainFormsNoMajority() {
      SimHost primary = host();
      List<SimHost> others = world.hosts().stream().filter(it -> it != primary).toList();
      SpecModifier member = it -> it.withDisruption(new DisruptionSpec(1, "quorum"));
      ServiceOperations services = new ServiceOperations(world, world.generator());
      for (SimHost host : others.subList(0, 2)) {
        SpecModifier onHost = SpecModifier.constraints("node.hostname == " + host.name());
        world.submit(
            services.create(
                SpecModifier.applyAll(Samples.spec("on-" + host.name(), 1), onHost, member)));
      }
      SpecModifier confined =
          SpecModifier.constraints(
              others.stream()
                  .skip(1)
                  .map(it -> "node.hostname != " + it.name())
                  .toArray(String[]::new));
      world.submit(services.update(VOLUME, it -> SpecModifier.applyAll(it, confined, member)));
      world.runFor(30_000);
      addStandby();

      world.submit(VolumeOperations.setAvailability(primary.node(), Node.Availability.DRAIN));
      world.runFor(60_000);

      assertThat(host()).isSameAs(primary);
      assertThat(binding().moveFailure())
          .matches(it -> it.has(ReasonCode.SWITCHOVER_FORMS_MAJORITY));
    }

    void primaryThatGoesBackInTimeFailsOver() {
      SimHost primary = move();
      addStandby(Duration.ofSeconds(5));
      Runnable image = cluster.takeImage(primary);
      SimVolume.Content later = awaitRound();
      Instant failedAt = world.eventQueue().now();
      primary.crash(false);
      image.run();
      world.boot(primary);

      await("the primary is outdated", () -> hasOccurred("rewound primary detected"));
      cluster.followFirstRemedy(VOLUME);

      await("the volume fails over", () -> host() != primary);
      awaitWriter(VOLUME);
      assertThat(data().content.includes(later)).as("the later writes are in use").isTrue();
      await("the earlier files are renamed", () -> binding().diverged().isEmpty());
      assertThat(VolumeHistory.of(cluster.state(), VOLUME))
          .filteredOn(copy -> copy.role() == VolumeCopy.Role.DIVERGED)
          .singleElement()
          .matches(
              copy -> Objects.requireNonNull(copy.time()).isBefore(failedAt),
              "is not dated by the failover");
    }

    void firstRemedyIsASnapshotThatIsNewerThanTheStandby() {
      SimHost primary = move();
      addStandby(Duration.ofHours(1));
      Runnable image = cluster.takeImage(primary);
      world.runFor(5_000);
      saveSnapshot();
      primary.crash(false);
      image.run();
      world.boot(primary);

      await("the primary is outdated", () -> hasOccurred("rewound primary detected"));
      cluster.followFirstRemedy(VOLUME);

      assertThat(cluster.observed()).contains("first remedy is VolumeRestorable");
    }

    void firstRemedyNamesTheSourceOfAMoveThatIsNewerThanTheSnapshot() {
      saveSnapshot();
      awaitWriter(VOLUME);
      SimHost primary = move();

      primary.crash(false);

      await("a restore is advised", () -> hasOccurred("first remedy is VolumeRestorable"));
    }

    private void saveSnapshot() {
      cluster.apply(BackupOperations.backup("files", "s3:files", VOLUME));
      await("the backup exists", () -> cluster.state().backups().count() == 2);
      world.submit(BackupOperations.run("files"));
      await("a snapshot exists", () -> LastBackup.of(cluster.state(), VOLUME).isPresent());
    }

    /** The backup keeps two snapshots of each instance. */
    void retentionKeepsTheSnapshotsFromBeforeARestore() {
      runBackup(1);
      runBackup(2);
      String node = cluster.hostOf(SAVED_VOLUME).orElseThrow().name();
      world.submit(BackupOperations.restore(VolumeCluster.RESTORED_BACKUP, SAVED_VOLUME, node));
      awaitRestore(Phase.SUCCEEDED);

      runBackup(3);
      runBackup(4);
      assertThat(cluster.observed()).doesNotContain("snapshot pruned");

      runBackup(5);
      assertThat(cluster.observed()).contains("snapshot pruned");
    }

    void volumesOfAServiceAreRestoredTogetherOrNotAtAll() {
      restoreGroup(2);
      world.submit(BackupOperations.cancelRestore("db-wal"));
      await("both restores have ended", () -> restores().noneMatch(VolumeRestore::isActive));

      restoreGroup(4);
      await(
          "both volumes are restored",
          () -> restores().skip(2).allMatch(it -> it.phase() == Phase.SUCCEEDED));
      awaitWriter("db");
    }

    private void restoreGroup(int total) {
      awaitWriter("db");
      String node = cluster.hostOf("db").orElseThrow().name();
      world.submit(BackupOperations.restoreGroup(VolumeCluster.RESTORED_BACKUP, "db", node));
      await("both restores have started", () -> restores().count() == total);
    }

    private Stream<VolumeRestore> restores() {
      return cluster.state().backups().flatMap(backup -> backup.restores().stream());
    }

    private void runBackup(int number) {
      awaitWriter(SAVED_VOLUME);
      world.submit(BackupOperations.run(VolumeCluster.RESTORED_BACKUP));
      awaitRun(number, JobHistory.State.SUCCEEDED);
    }

    /** A primary that has also gone back in time has less than the promoted copy. */
    void serviceThatCannotStartReturnsToThePrimary(boolean rewound) {
      SimHost primary = move();
      addStandby(Duration.ofSeconds(5));
      Runnable image = cluster.takeImage(primary);
      awaitRound();
      SimVolume original = data();
      failOverWithoutImage(primary);
      SimVolume.Content latest = original.content;
      if (rewound) {
        image.run();
      }
      world.boot(primary);

      await("the former primary is bound or renamed", () -> binding().diverged().isEmpty());
      assertThat(host() == primary).as("the volume has failed back").isEqualTo(!rewound);
      if (!rewound) {
        assertThat(Standbys.of(binding()).current()).as("the promoted copy").isPresent();
        awaitWriter(VOLUME);
        assertThat(data().content.includes(latest)).as("all writes are in use").isTrue();
      }
    }

    /** The node is isolated while it creates the container, so it cannot report that. */
    void taskWaitsUntilTheLeaderHasRuledOutAFailback() {
      SimHost primary = move();
      addStandby();
      world.hosts().forEach(host -> host.engine().extraCreateMillis = 10_000);
      crash(primary);
      cluster.followFirstRemedy(VOLUME);
      await("the promoted copy is stamped", () -> host() != primary && binding().stamped());
      world.runFor(2_000);

      Partition.isolate(world, host(), 20_000);
      world.runFor(14_000);

      assertThat(host().engine().isInUse(VOLUME)).as("the container exists").isTrue();
      assertThat(binding().former()).as("the copy to return to").isNotNull();
    }

    /** A node that is down cannot report whether its copy was changed. */
    void failbackKeepsAWriteToThePromotedCopy(boolean down) {
      SimHost primary = move();
      addStandby();
      failOverWithoutImage(primary);
      Instant failedOverAt = world.eventQueue().now();
      await("the promoted copy is stamped", () -> binding().stamped());
      SimHost promoted = host();
      data().write(world.eventQueue().now());
      SimVolume.Content written = data().content;
      if (down) {
        crash(promoted);
      }

      world.boot(primary);

      await("the volume fails back", () -> host() == primary);
      if (down) {
        world.boot(promoted);
      }
      awaitRound();
      await("the promoted copy is renamed", () -> binding().diverged().isEmpty());
      assertThat(promoted.engine().volumes())
          .as("the copies on the promoted node")
          .anyMatch(copy -> !copy.incomplete && copy.content == written);
      assertThat(VolumeHistory.of(cluster.state(), VOLUME))
          .filteredOn(copy -> copy.role() == VolumeCopy.Role.DIVERGED)
          .isNotEmpty()
          .allMatch(
              copy -> Objects.requireNonNull(copy.time()).isBefore(failedOverAt),
              "is dated by the promoted round");
    }

    /** The volume has had neither a round nor a snapshot since its move. */
    void restoreThatFailsAfterItsExchangeIsDetected() {
      SimHost host = move();
      restore(host);
      await("the data is exchanged", () -> !data().exchanges.isEmpty());
      crash(host);
      world.submit("cancel", (state, it) -> VolumeRestoreAdmission.cancel(state, it, VOLUME));
      String previous = awaitRestore(Phase.FAILED).stagingVolume();

      world.boot(host);

      await("the volume is outdated", () -> hasOccurred("rewound primary detected"));
      assertThat(host.engine().hasWriter(VOLUME)).as("a task uses the snapshot").isFalse();
      world.runFor(60_000);
      assertThat(host.engine().volume(previous)).as("the previous data").isPresent();
    }

    private void failOverWithoutImage(SimHost primary) {
      world.hosts().forEach(host -> host.engine().lacksImages = host != primary);
      crash(primary);
      cluster.followFirstRemedy(VOLUME);
      await("the volume fails over", () -> host() != primary);
    }

    private void crash(SimHost host) {
      host.crash(false);
      await("the node is down", () -> cluster.state().node(host.node()).orElseThrow().isDown());
    }

    private void addStandby(Duration every) {
      StandbySpec standby = StandbySpec.every(every).withMaxAge(Duration.ofHours(3));
      world.submit(
          new ServiceOperations(world, world.generator())
              .update(VOLUME, it -> it.withStandby(standby)));
      await("the standby has a round", () -> Standbys.of(binding()).latest() != null);
    }

    /** Waits for another write and for a round that has it, and returns that version. */
    private SimVolume.Content awaitRound() {
      awaitWriter(VOLUME);
      world.runFor(1_000);
      SimVolume.Content written = data().content;
      Instant now = world.eventQueue().now();
      await(
          "a later round is committed",
          () ->
              Standbys.latest(List.of(binding()))
                  .filter(it -> it.capturedAt().isAfter(now))
                  .isPresent());
      return written;
    }

    /** Moves the volume to a worker, and returns that host once the task runs there. */
    private SimHost move() {
      SimHost last = world.hosts().getLast();
      SimHost target = host() == last ? world.hosts().reversed().get(1) : last;
      world.submit(VolumeOperations.startMove(VOLUME, target.name(), false));
      await("the move ends", () -> target.engine().hasWriter(VOLUME));
      return target;
    }

    private void awaitRepair(SimHost target, SimVolume.Content latest) {
      await("the binding is outdated", () -> binding().newer() != null);
      new VolumeRecoveryCheck(world, cluster).run();
      assertThat(host()).isSameAs(target);
      assertThat(data().content.includes(latest)).as("the latest data is in use").isTrue();
    }

    private Stream<SimEngine.Container> containers() {
      return world.hosts().stream()
          .flatMap(host -> host.engine().containers().stream())
          .filter(container -> container.volumes().contains(VOLUME));
    }

    private boolean hasOccurred(String outcome) {
      return cluster.observed().contains(outcome);
    }

    private void awaitRun(int number, JobHistory.State expected) {
      await(
          "run " + number + " is " + expected,
          () ->
              cluster
                  .state()
                  .backups()
                  .flatMap(backup -> backup.history().runs().stream())
                  .anyMatch(run -> run.number() == number && run.state() == expected));
    }

    private Volume binding() {
      return cluster.state().volumeByName(VOLUME).orElseThrow();
    }

    private SimHost host() {
      return cluster.hostOf(VOLUME).orElseThrow();
    }

    private SimVolume data() {
      return host().engine().volume(VOLUME).orElseThrow();
    }

    private void restore(SimHost host) {
      world.submit(BackupOperations.restore(VolumeCluster.RESTORED_BACKUP, VOLUME, host.name()));
    }

    private VolumeRestore awaitRestore(Phase phase) {
      await("the restore is " + phase, () -> findRestore(phase).isPresent());
      return findRestore(phase).orElseThrow();
    }

    private Optional<VolumeRestore> findRestore(Phase phase) {
      return cluster
          .state()
          .backups()
          .map(ScheduledBackup::restores)
          .flatMap(List::stream)
          .filter(restore -> restore.phase() == phase)
          .findAny();
    }

    private void awaitWriter(String volume) {
      await(
          "a task runs",
          () -> cluster.hostOf(volume).filter(host -> host.engine().hasWriter(volume)).isPresent());
    }

    /** Checks the condition often enough to act between two steps of the leader. */
    private void await(String description, BooleanSupplier condition) {
      long deadline = world.eventQueue().millis() + TIMEOUT;
      while (!condition.getAsBoolean()) {
        assertThat(world.eventQueue().millis()).as(description).isLessThan(deadline);
        world.runFor(SimLeaderActivity.POLL_INTERVAL / 3);
      }
    }
  }
}
