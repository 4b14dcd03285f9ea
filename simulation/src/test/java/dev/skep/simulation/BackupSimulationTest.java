package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/**
 * Backs up and restores volumes while users cancel runs, delete backups and update services, and
 * while faults are injected.
 */
class BackupSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;

  /** Time in milliseconds for the cluster to recover, and for hung operations to time out. */
  private static final long SETTLE_TIME = 180_000;

  private static final List<String> VOLUMES = List.of("db", "shard-1", "shard-2");
  private static final List<ServiceSpec> SERVICES =
      List.of(service("db", 1, "db"), service("shard", 2, "shard-" + SpecGenerator.SLOT));
  private static final List<ScheduledBackup> BACKUPS =
      List.of(
          backup("db", "/local", "db"),
          backup("shards", "/local", "shard-*"),
          backup("offsite", "s3:remote", "db"));

  private static ServiceSpec service(String name, int replicas, String volume) {
    return SpecModifier.applyAll(
        Samples.spec(name, replicas),
        SpecModifier.image(SpecGenerator.image(1)),
        SpecModifier.volume(volume),
        SpecModifier.stopForBackup(Duration.ofSeconds(15)));
  }

  private static ScheduledBackup backup(String name, String url, String volume) {
    ScheduledBackup backup = Samples.backup(name, volume);
    return backup.withSpec(
        backup
            .spec()
            .withRepository(backup.spec().repository().withUrl(url))
            .withSchedule("* * * * *")
            .withRetention(Map.of("last", 3))
            .withTimeout(Duration.ofSeconds(70)));
  }

  @Test
  void snapshotsAreConsistentAndServicesStartAgainDespiteFaults() {
    checkSeeds(
        2,
        3,
        "run succeeded",
        "run failed",
        "run timed-out",
        "hold expired",
        "deleted during a hold",
        "new leader during a hold",
        "restore succeeded",
        "restore failed");
  }

  @Test
  void taskStartsAfterDeletedVolumeIsRestored() {
    checkSeed(108);
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.invariant.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final ServiceOperations services;
    private final BackupInvariant invariant = new BackupInvariant();
    private final Set<String> workers = new HashSet<>();

    Scenario(SimWorld world) {
      this.world = world;
      services = new ServiceOperations(world, world.generator());
      world.invariants().add(invariant);
    }

    void run() {
      world.startWithoutOperators();
      SERVICES.forEach(spec -> submit(services.create(spec)));
      BACKUPS.forEach(backup -> apply(backup, false));
      startWorkers();
      act();
      runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      runFor(SETTLE_TIME);
      assertThat(state().backups().flatMap(ScheduledBackup::activeRestores))
          .as("every restore ends")
          .isEmpty();

      // A prune may have deleted a volume.
      for (Volume volume : state().volumes().filter(Volume::missing).toList()) {
        restore(BACKUPS.getFirst(), volume.name(), volume.hostname());
      }
      runFor(SETTLE_TIME);
      BACKUPS.forEach(backup -> apply(backup, true));
      runFor(SETTLE_TIME / 3);
      assertThat(state().backups().map(backup -> backup.history().runs().getLast()))
          .as("runs succeed without faults")
          .hasSameSizeAs(BACKUPS)
          .allMatch(run -> run.state() == JobHistory.State.SUCCEEDED);
      assertThat(state().volumes()).as("every hold ends").noneMatch(Volume::blocksTasks);
      assertThat(state().tasks().filter(task -> task.state() == TaskState.RUNNING))
          .as("the services run again")
          .hasSameSizeAs(VOLUMES);
      assertThat(ConvergenceCheck.problems(world)).as("the cluster converges").isEmpty();
    }

    private void startWorkers() {
      for (SimManager manager : world.managers()) {
        Leadership.View view = manager.store().leadership().view();
        ClusterState state = manager.store().state();
        if (manager.store().isResponsive() && view.isSelf() && view.term() == state.term()) {
          for (Id operation :
              state.backups().flatMap(backup -> backup.operations().stream()).sorted().toList()) {
            if (workers.add(operation + " " + view.term())) {
              new SimBackupWorker(world, manager, invariant, operation).step();
            }
          }
        }
      }
      world.eventQueue().schedule(500, this::startWorkers);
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
        case 0 ->
            submit(
                operation(
                    "cancel " + name,
                    (state, request) -> BackupAdmission.cancel(state, request, name)));
        case 1 -> submit(delete(name).then(() -> apply(backup, false)));
        case 2 -> updateImage(random.pick(SERVICES), SpecGenerator.image(random.below(3)));
        case 3, 4 -> restore(backup, volume, random.pick(world.hosts()).name());
        case 5 ->
            submit(
                operation(
                    "cancel the restore of " + volume,
                    (state, request) -> VolumeRestoreAdmission.cancel(state, request, volume)));
        default ->
            submit(
                operation(
                    "run " + name, (state, request) -> BackupAdmission.run(state, request, name)));
      }
      world.eventQueue().schedule(random.between(100, 15_000), this::act);
    }

    private void updateImage(ServiceSpec spec, String image) {
      TaskSpec task = spec.task().withContainer(spec.task().container().withImage(image));
      submit(services.update(spec.name(), current -> current.withTask(task)));
    }

    private void restore(ScheduledBackup backup, String volume, String node) {
      VolumeRestoreRequest selection =
          new VolumeRestoreRequest(backup.meta().name(), "snapshot", volume, node);
      submit(
          operation(
              "restore " + volume + " on " + node,
              (state, request) -> VolumeRestoreAdmission.start(state, request, volume, selection)));
    }

    private void apply(ScheduledBackup backup, boolean suspend) {
      String name = backup.meta().name();
      BackupSpec spec = backup.spec().withSuspend(suspend);
      submit(
          operation(
              "apply " + name,
              (state, request) -> {
                TransactionBuilder tx = new TransactionBuilder(request, "apply");
                state
                    .idByName(Kind.BACKUP, name)
                    .flatMap(state::backup)
                    .ifPresentOrElse(
                        old -> tx.update(old, old.withSpec(spec)),
                        () ->
                            tx.create(
                                ScheduledBackup.of(
                                    tx.newMetadata(Kind.BACKUP, name, Map.of()), spec)));
                return tx.build();
              }));
    }

    private static Operation delete(String name) {
      return operation(
          "delete " + name,
          (state, request) -> {
            TransactionBuilder tx = new TransactionBuilder(request, "delete");
            tx.delete(BackupAdmission.find(state, name));
            return tx.build();
          });
    }

    private static Operation operation(
        String description, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
      return Operation.of(description, admission, _ -> {});
    }

    private void submit(Operation operation) {
      new Submission(world, "anna", operation, _ -> {}).admit();
    }

    private ClusterState state() {
      return world.consensus().state();
    }

    private void runFor(long millis) {
      world.runUntil(world.eventQueue().millis() + millis);
    }
  }
}
