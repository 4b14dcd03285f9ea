package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeRestore.Phase;
import dev.skep.api.state.Backup;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Combines the operations on volumes while faults are injected. Each seed enables a random subset
 * of the {@linkplain VolumeFeature features}, and checks all invariants.
 */
class VolumeSimulationTest implements FeatureSimulation {
  private static final String VOLUME = "files";

  @Override
  public Set<String> run(SimWorld world) {
    return VolumeScenario.run(world);
  }

  @Override
  public int minSeeds() {
    return 20;
  }

  @Test
  void volumesKeepTheirDataDespiteFaults() {
    checkOutcomes(
        // Moves
        "move succeeded",
        "write during a pass",
        "move continues the copy of an earlier leader",
        "move Delete",
        "move cleanup Delete",
        "deposed leader deletes",
        // Backups
        "run succeeded",
        "run failed",
        "run timed-out",
        "hold expired",
        "captured during a stop",
        "captured during a pause",
        "stayed stopped",
        "saved live files",
        "deleted during a hold",
        "new leader during a hold",
        "snapshot pruned",
        "verification succeeded",
        "verification failed",
        // Restores
        "restore succeeded",
        "restore failed",
        "restore Keep",
        "restore Delete",
        "restore cleanup Delete",
        // Standbys and switchovers
        "round committed",
        "unchanged capture",
        "only copy is kept",
        "retained round renamed",
        "switched over",
        "drain switched over",
        "switchover failed",
        // Failovers
        "automatic",
        "forced",
        "promoted db-wal",
        "promoted the former primary",
        "promotion after an interrupted round",
        "renamed",
        "VolumePrimaryReturned",
        // Restores of the cluster state
        "cluster restored",
        "outdated binding detected");
  }

  @ParameterizedTest
  @EnumSource(names = {"STOPPING", "SWITCHING"})
  void restoreDoesNotSwitchToARecreatedStagingVolume(Phase phase) {
    runScript(script -> {
      SimHost host = script.host();
      SimVolume.Content before = script.data().content;
      script.restore(host);
      VolumeRestore restore = script.awaitRestore(phase);

      assertThat(script.cluster.delete(restore.stagingVolume(), host, true)).isTrue();

      assertThat(script.awaitRestore(Phase.FAILED).failure())
          .matches(failure -> failure.has(ReasonCode.VOLUME_COPY_DELETED));
      script.awaitWriter();
      assertThat(script.data().content.includes(before)).as("the previous data is in use").isTrue();
    });
  }

  @Test
  void taskStartsAfterDeletedVolumeIsRestored() {
    runScript(script -> {
      SimHost host = script.host();
      script.world.submit(ServiceOperations.scale(VOLUME, 0));
      script.await("the volume is deleted", () -> script.cluster.delete(VOLUME, host, false));
      script.await("the deletion is reported", () -> script.binding().missing());
      script.world.submit(ServiceOperations.scale(VOLUME, 1));

      script.restore(host);
      script.awaitRestore(Phase.SUCCEEDED);

      SimVolume.Content restored = script.data().content;
      script.awaitWriter();
      assertThat(script.data().content.includes(restored)).as("the snapshot is in use").isTrue();
    });
  }

  @Test
  void taskWaitsForTheNewerCopyAfterAClusterRestore() {
    runScript(script -> {
      SimWorld world = script.world;
      Backup backup = SimClusterRestore.backUp(world);
      SimHost last = world.hosts().getLast();
      SimHost target = script.host() == last ? world.hosts().reversed().get(1) : last;
      world.submit(VolumeOperations.startMove(VOLUME, target.name(), false));
      script.await("the move ends", () -> target.engine().hasWriter(VOLUME));
      SimVolume.Content latest = script.data().content;

      SimClusterRestore.start(world, backup);
      script.await("the binding is outdated", () -> script.binding().newer() != null);
      new VolumeRecoveryCheck(world, script.cluster).run();

      assertThat(script.host()).isSameAs(target);
      assertThat(script.data().content.includes(latest)).as("the latest data is in use").isTrue();
    });
  }

  /** Runs a script without faults, for a few orders of events. */
  private void runScript(Consumer<Script> steps) {
    Campaign campaign =
        new Campaign(
            0,
            2,
            seed ->
                Simulation.run(
                    seed, Trace.DEFAULT_LIMIT, world -> steps.accept(new Script(world))));
    campaign.runUntil(() -> false);
    campaign.assertPassed(getClass());
  }

  /** A cluster without faults, in which a task is writing to {@link #VOLUME}. */
  private static final class Script {
    private static final long TIMEOUT = 120_000;

    final SimWorld world;
    final VolumeCluster cluster;

    Script(SimWorld world) {
      this.world = world;
      cluster = new VolumeCluster(world, Set.of());
      world.stopFaults();
      awaitWriter();
    }

    Volume binding() {
      return cluster.state().volumeByName(VOLUME).orElseThrow();
    }

    SimHost host() {
      return cluster.hostOf(VOLUME).orElseThrow();
    }

    SimVolume data() {
      return host().engine().volume(VOLUME).orElseThrow();
    }

    void restore(SimHost host) {
      world.submit(BackupOperations.restore(VolumeCluster.RESTORED_BACKUP, VOLUME, host.name()));
    }

    VolumeRestore awaitRestore(Phase phase) {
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

    void awaitWriter() {
      await(
          "a task runs",
          () -> cluster.hostOf(VOLUME).filter(host -> host.engine().hasWriter(VOLUME)).isPresent());
    }

    /** Checks the condition often enough to act between two steps of the leader. */
    void await(String description, BooleanSupplier condition) {
      long deadline = world.eventQueue().millis() + TIMEOUT;
      while (!condition.getAsBoolean()) {
        assertThat(world.eventQueue().millis()).as(description).isLessThan(deadline);
        world.runFor(SimLeaderActivity.POLL_INTERVAL / 3);
      }
    }
  }
}
