package dev.skep.simulation;

import static dev.skep.simulation.BackupOperations.backup;
import static dev.skep.simulation.BackupOperations.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.JobHistory;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Backs up and restores volumes while users cancel runs, delete backups and update services, and
 * while faults are injected.
 */
class BackupSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;

  /** Time in milliseconds for the cluster to recover, and for hung operations to time out. */
  private static final long SETTLE_TIME = 180_000;

  private static final List<String> VOLUMES = List.of("db", "shard-1", "shard-2", "shard-live");
  private static final List<ServiceSpec> SERVICES =
      List.of(
          service("db", 1, "db"),
          service("shard", 2, "shard-" + SpecGenerator.SLOT),
          service("live", 1, "shard-live").withBackup(null));
  private static final List<ScheduledBackup> BACKUPS =
      List.of(
          backup("db", "/local", "db"),
          backup("shards", "/local", "shard-*"),
          backup("offsite", "s3:remote", "db"));

  @Test
  void snapshotsAreConsistentAndServicesStartAgainDespiteFaults() {
    checkSeeds(
        2,
        5,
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
        "restore succeeded",
        "restore failed");
  }

  @Test
  void taskStartsAfterDeletedVolumeIsRestored() {
    checkSeed(120);
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.tasks.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final ServiceOperations services;
    private final SimVolumeTasks tasks;

    Scenario(SimWorld world) {
      this.world = world;
      services = new ServiceOperations(world, world.generator());
      tasks = new SimVolumeTasks(world);
    }

    void run() {
      world.startWithoutOperators();
      SERVICES.forEach(spec -> world.submit(services.create(spec)));
      BACKUPS.forEach(backup -> apply(backup, false));
      tasks.start();
      act();
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runFor(SETTLE_TIME);
      assertThat(state().backups().flatMap(ScheduledBackup::activeRestores))
          .as("every restore ends")
          .isEmpty();

      // A prune may have deleted a volume.
      for (Volume volume : state().volumes().filter(Volume::missing).toList()) {
        restore(BACKUPS.getFirst(), volume.name(), volume.hostname());
      }
      world.runFor(SETTLE_TIME);
      BACKUPS.forEach(backup -> apply(backup, true));
      world.runFor(SETTLE_TIME / 3);
      assertThat(state().backups().map(backup -> backup.history().runs().getLast()))
          .as("runs succeed without faults")
          .hasSameSizeAs(BACKUPS)
          .allMatch(run -> run.state() == JobHistory.State.SUCCEEDED);
      assertThat(state().backups().map(backup -> backup.verification().history().runs().getLast()))
          .as("verifications succeed without faults")
          .allMatch(run -> run.state() == JobHistory.State.SUCCEEDED);
      assertThat(state().volumes()).as("every hold ends").noneMatch(Volume::blocksTasks);
      assertThat(state().tasks().filter(task -> task.state() == TaskState.RUNNING))
          .as("the services run again")
          .hasSameSizeAs(VOLUMES);
      assertThat(ConvergenceCheck.problems(world)).as("the cluster converges").isEmpty();
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      ScheduledBackup backup = random.pick(BACKUPS);
      String name = backup.meta().name();
      String volume = random.pick(VOLUMES);
      switch (random.below(9)) {
        case 0 -> world.submit(BackupOperations.cancel(name));
        case 1 -> world.submit(BackupOperations.delete(name).then(() -> apply(backup, false)));
        case 2 -> updateImage(random.pick(SERVICES), SpecGenerator.image(random.below(3)));
        case 3, 4 -> restore(backup, volume, random.pick(world.hosts()).name());
        case 5 -> world.submit(BackupOperations.cancelRestore(volume));
        default -> world.submit(BackupOperations.run(name));
      }
      world.eventQueue().schedule(random.between(100, 15_000), this::act);
    }

    private void updateImage(ServiceSpec spec, String image) {
      TaskSpec task = spec.task().withContainer(spec.task().container().withImage(image));
      world.submit(services.update(spec.name(), current -> current.withTask(task)));
    }

    private void restore(ScheduledBackup backup, String volume, String node) {
      world.submit(BackupOperations.restore(backup.meta().name(), volume, node));
    }

    private void apply(ScheduledBackup backup, boolean suspend) {
      world.submit(BackupOperations.apply(backup, suspend));
    }

    private ClusterState state() {
      return world.consensus().state();
    }
  }
}
