package dev.skep.simulation;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.SwitchoverAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Backup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Performs the operations of some {@linkplain VolumeFeature features} at random times while faults
 * are injected. It also watches the commits, and aims faults at moments that random ones rarely
 * hit.
 */
final class VolumeScenario implements Invariant {
  private static final long FAULT_PHASE_DURATION = 180_000;

  /** Time in milliseconds for the first tasks and rounds, before any operation starts. */
  private static final long START_TIME = 15_000;

  private static final long MIN_FAILURE_INTERVAL = 40_000;

  /** The interval in milliseconds and the number of the polls with which a fault awaits a round. */
  private static final long ROUND_POLL_INTERVAL = 100;

  private static final int ROUND_POLLS = 60;

  private final SimWorld world;
  private final SimRandom random;
  private final SimRandom faults;
  private final VolumeCluster cluster;
  private final ServiceOperations services;
  private final List<String> volumes;
  private long nextFailureAt;

  /** The backup from which the cluster will be restored, or null if no restore is pending. */
  private @Nullable Backup clusterBackup;

  private VolumeScenario(SimWorld world, Set<VolumeFeature> features) {
    this.world = world;
    random = world.random();
    faults = world.faultRandom();
    cluster = new VolumeCluster(world, features);
    services = new ServiceOperations(world, world.generator());
    volumes = cluster.volumes();
  }

  /** Runs a random set of features in a world that has not started, and returns the outcomes. */
  static Set<String> run(SimWorld world) {
    Set<VolumeFeature> features = VolumeFeature.randomSubset(world.random());
    world.trace().log("world", "features: " + features);
    VolumeScenario scenario = new VolumeScenario(world, features);
    world.invariants().add(scenario);
    world.runUntil(START_TIME);
    scenario.repeat(20_000, scenario::scale);
    features.forEach(scenario::start);
    world.runUntil(FAULT_PHASE_DURATION);
    world.stopFaults();
    world.hosts().forEach(host -> host.engine().lacksImages = false);
    new VolumeRecoveryCheck(world, scenario.cluster).run();
    return scenario.cluster.observed();
  }

  private void start(VolumeFeature feature) {
    switch (feature) {
      case MOVES -> repeat(8_000, this::move);
      case BACKUPS -> repeat(15_000, this::backUp);
      case RESTORES -> repeat(20_000, this::restore);
      case RELEASES -> repeat(20_000, () -> world.submit(VolumeOperations.release(anyVolume())));
      case DELETIONS -> repeat(10_000, this::delete);
      case STANDBYS -> repeat(20_000, this::changeStandby);
      case SWITCHOVERS -> repeat(10_000, this::switchOver);
      case FAILOVERS -> repeat(6_000, this::failOver);
      case FAULTY_HOSTS -> repeat(8_000, this::breakHost);
      case SHARING_REPLICAS -> repeat(40_000, this::updateSharingReplicas);
      case CLUSTER_RESTORES ->
          world.eventQueue().schedule(faults.between(0, 45_000), this::backUpCluster);
    }
  }

  /** Repeats an action until the faults stop. In some runs, it is rare enough not to interfere. */
  private void repeat(long maxInterval, Runnable action) {
    scheduleNext(maxInterval * random.pick(List.of(1, 1, 3)), action);
  }

  private void scheduleNext(long maxInterval, Runnable action) {
    duringFaults(
        random.between(100, maxInterval),
        () -> {
          action.run();
          scheduleNext(maxInterval, action);
        });
  }

  private void duringFaults(long delay, Runnable action) {
    world
        .eventQueue()
        .schedule(
            delay,
            () -> {
              if (!world.isFaultFree()) {
                action.run();
              }
            });
  }

  private void scale() {
    ServiceSpec spec = random.pick(cluster.services());
    // Only a volume that no task uses can be deleted.
    boolean stop = random.withProbability(cluster.has(VolumeFeature.DELETIONS) ? 0.45 : 0.2);
    world.submit(ServiceOperations.scale(spec.name(), stop ? 0 : VolumeCluster.replicas(spec)));
  }

  private void move() {
    String volume = anyVolume();
    world.submit(
        random.withProbability(0.25)
            ? VolumeOperations.cancelMove(volume)
            : VolumeOperations.startMove(
                volume, moveTarget(volume).name(), random.withProbability(0.7)));
  }

  /** Prefers a host that has an earlier copy. */
  private SimHost moveTarget(String volume) {
    Optional<SimHost> bound = cluster.hostOf(volume);
    return world.hosts().stream()
        .filter(host -> host.engine().hasVolume(volume) && !bound.equals(Optional.of(host)))
        .findFirst()
        .filter(_ -> random.withProbability(0.7))
        .orElseGet(this::anyHost);
  }

  private void backUp() {
    ScheduledBackup backup = random.pick(cluster.backups());
    switch (random.below(6)) {
      case 0 -> world.submit(BackupOperations.cancel(backup.meta().name()));
      case 1 -> replace(backup);
      case 2 -> updateImage(random.pick(cluster.services()), SpecGenerator.image(random.below(3)));
      default -> world.submit(BackupOperations.run(backup.meta().name()));
    }
  }

  /** Deleting a backup ends its runs and restores in any phase. */
  private void replace(ScheduledBackup backup) {
    world.submit(BackupOperations.delete(backup.meta().name()).then(() -> cluster.apply(backup)));
  }

  private void updateImage(ServiceSpec spec, String image) {
    TaskSpec task = spec.task().withContainer(spec.task().container().withImage(image));
    world.submit(services.update(spec.name(), current -> current.withTask(task)));
  }

  private void updateSharingReplicas() {
    cluster.services().stream()
        .filter(ServiceSpec::sharesVolumes)
        .forEach(spec -> updateImage(spec, SpecGenerator.image(random.below(3))));
  }

  private void restore() {
    String volume = anyVolume();
    SimHost host =
        cluster.hostOf(volume).filter(_ -> random.withProbability(0.5)).orElseGet(this::anyHost);
    switch (random.below(10)) {
      case 0 -> replace(cluster.backups().getFirst());
      case 1, 2 -> world.submit(BackupOperations.cancelRestore(volume));
      case 3, 4, 5 ->
          world.submit(
              BackupOperations.restoreGroup(VolumeCluster.RESTORED_BACKUP, volume, host.name()));
      default ->
          world.submit(
              BackupOperations.restore(VolumeCluster.RESTORED_BACKUP, volume, host.name()));
    }
  }

  private void delete() {
    switch (random.below(5)) {
      case 0 -> world.faultInjector().deleteVolumes();
      case 1, 2 -> cluster.prune(anyHost());
      default -> cluster.remove(anyVolume(), anyHost());
    }
  }

  private void changeStandby() {
    ServiceSpec spec =
        random.pick(cluster.services().stream().filter(it -> it.standby() != null).toList());
    boolean remove = random.withProbability(0.4);
    world.submit(
        services.update(
            spec.name(), current -> current.withStandby(remove ? null : spec.standby())));
  }

  private void switchOver() {
    String name = random.pick(VolumeCluster.STANDBY_VOLUMES);
    switch (random.below(13)) {
      case 11, 12 -> cluster.hostOf(name).ifPresent(this::reboot);
      case 0, 1, 2, 3, 9 ->
          world.submit(
              "switch over " + name,
              (state, request) -> SwitchoverAdmission.start(state, request, name));
      case 4, 5 ->
          cluster
              .hostOf(name)
              .ifPresent(host ->
                  world.submit(VolumeOperations.setAvailability(host.node(), Availability.DRAIN)));
      case 6, 7, 8 ->
          state().nodesById().stream()
              .filter(Node::isDrained)
              .findFirst()
              .ifPresent(node ->
                  world.submit(VolumeOperations.setAvailability(node.id(), Availability.ACTIVE)));
      default -> world.submit(VolumeOperations.cancelMove(name));
    }
  }

  private void reboot(SimHost host) {
    world.trace().log("! " + host.name(), "announces a shutdown");
    host.depart(
        Node.Departure.Kind.SHUTDOWN,
        _ -> {
          world.managerAt(host.name()).ifPresent(SimManager::kill);
          host.crash(false);
          world.eventQueue().schedule(faults.between(500, 20_000), () -> world.boot(host));
        });
  }

  private void failOver() {
    String name = random.pick(VolumeCluster.STANDBY_VOLUMES);
    switch (random.below(12)) {
      case 0, 1, 2 -> failPrimary(name);
      case 3, 4, 5 -> failPrimaryDuringRound(name, ROUND_POLLS);
      case 6 -> world.submit(VolumeOperations.cancelMove(name));
      case 7, 8, 9 -> cluster.prune(anyHost());
      default -> requestFailover(name);
    }
  }

  private void breakHost() {
    String name = random.pick(VolumeCluster.STANDBY_VOLUMES);
    Optional<Volume> volume = state().volumeByName(name).filter(this::canFailOver);
    if (volume.isEmpty() || world.eventQueue().millis() < nextFailureAt) {
      cluster.followFirstRemedy(name);
      return;
    }
    SimHost primary = cluster.hostOf(name).orElseThrow();
    switch (faults.below(3)) {
      case 0 -> restoreFromImage(primary);
      case 1 -> makeReadOnly(primary);
      default -> {
        Id standby = Failovers.round(state(), List.of(volume.get())).copy().node();
        SimEngine engine = world.hostOf(standby).orElseThrow().engine();
        world.trace().log("! " + standby, "can get no images");
        engine.lacksImages = true;
        world
            .eventQueue()
            .schedule(faults.between(30_000, 120_000), () -> engine.lacksImages = false);
        failPrimary(name);
      }
    }
    nextFailureAt = world.eventQueue().millis() + MIN_FAILURE_INTERVAL;
  }

  /** The host dies some time after the image was taken, and returns early or after a failover. */
  private void restoreFromImage(SimHost host) {
    Runnable image = cluster.takeImage(host);
    duringFaults(
        faults.between(1_000, 20_000),
        () -> {
          cutPower(host);
          image.run();
          if (faults.withProbability(0.6)) {
            world.eventQueue().schedule(faults.between(1_000, 15_000), () -> world.boot(host));
          }
        });
  }

  /** The agent reports a failed disk as a failed engine, whose containers keep running. */
  private void makeReadOnly(SimHost host) {
    world.trace().log("! " + host.name(), "has a read-only disk");
    host.engine().beginOutage(true);
    host.engine().readOnly = true;
    world.eventQueue().schedule(faults.between(20_000, 80_000), host.engine()::endOutage);
  }

  private void requestFailover(String name) {
    world.submit(
        "fail over " + name,
        (state, request) -> FailoverAdmission.start(state, request, name, null));
  }

  /** Fails one primary at a time, because a second failure usually ends the first failover. */
  private void failPrimary(String name) {
    if (state().volumeByName(name).filter(this::canFailOver).isPresent()
        && world.eventQueue().millis() >= nextFailureAt) {
      nextFailureAt = world.eventQueue().millis() + MIN_FAILURE_INTERVAL;
      SimHost primary = cluster.hostOf(name).orElseThrow();
      if (faults.withProbability(0.5)) {
        cutPower(primary);
      } else {
        Partition.isolate(world, primary, 80_000);
      }
    }
  }

  private void failPrimaryDuringRound(String name, int polls) {
    if (world.hosts().stream()
        .flatMap(host -> host.engine().volume(name).stream())
        .anyMatch(copy -> !copy.rounds.isEmpty() && copy.content == SimVolume.Content.EMPTY)) {
      failPrimary(name);
    } else if (polls > 0) {
      duringFaults(ROUND_POLL_INTERVAL, () -> failPrimaryDuringRound(name, polls - 1));
    }
  }

  private boolean canFailOver(Volume volume) {
    return Standbys.isPrimaryIntact(state(), volume)
        && Failovers.latestRound(state(), volume)
            .flatMap(round -> state().node(round.copy().node()))
            .filter(node -> !node.isDown())
            .isPresent();
  }

  private void cutPower(SimHost host) {
    if (host.isUp()) {
      world.trace().log("! " + host.name(), "loses power");
      world.managerAt(host.name()).ifPresent(SimManager::kill);
      host.crash(false);
      world.eventQueue().schedule(faults.between(20_000, 80_000), () -> world.boot(host));
    }
  }

  private void backUpCluster() {
    clusterBackup = SimClusterRestore.backUp(world);
    duringFaults(faults.between(1_000, 120_000), this::restoreCluster);
  }

  private void restoreCluster() {
    if (clusterBackup != null) {
      if (faults.withProbability(0.5)) {
        SimClusterRestore.force(world, clusterBackup.state(), faults.pick(world.managers()).host());
      } else {
        SimClusterRestore.start(world, clusterBackup);
      }
      clusterBackup = null;
    }
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Task before, Task after)
            when before.state() != after.state() && after.state() == TaskState.PREPARING ->
            VolumeUse.bindings(commit.after(), after)
                .forEach(
                    volume -> mayDelete(0.1, volume.name(), Objects.requireNonNull(after.node())));
        case Change.Updated(Task before, Task after)
            when before.state() != after.state() && after.state() == TaskState.RUNNING ->
            VolumeUse.bindings(commit.after(), after).forEach(this::mayRestoreWithoutNewerCopy);
        case Change.Updated(Volume before, Volume after)
            when before.move() == null && after.move() != null ->
            mayDelete(0.2, after.name(), Objects.requireNonNull(after.node()));
        case Change.Updated(Volume before, Volume after)
            when Standbys.of(before).inherited() == null
                && Standbys.of(after).inherited() != null ->
            mayFailAfterSwitchover(after);
        case Change.Updated(Node before, Node after) when !before.isDown() && after.isDown() ->
            mayRequestFailover(after);
        case Change.Updated(ScheduledBackup before, ScheduledBackup after) ->
            after
                .activeRestores()
                .filter(restore -> restore.phase() != VolumeRestore.Phase.DOWNLOADING)
                .filter(restore -> !before.restores().contains(restore))
                .forEach(restore -> mayDelete(0.2, restore.stagingVolume(), restore.node()));
        default -> {}
      }
    }
  }

  private void mayDelete(double probability, String name, Id node) {
    if (cluster.has(VolumeFeature.DELETIONS) && faults.withProbability(probability)) {
      duringFaults(
          faults.between(0, 3_000),
          () ->
              world
                  .hostOf(node)
                  .ifPresent(host -> cluster.delete(name, host, faults.withProbability(0.6))));
    }
  }

  /** Restores an outdated binding while its node is up, and the node with the data is down. */
  private void mayRestoreWithoutNewerCopy(Volume volume) {
    Optional<SimHost> outdated =
        Optional.ofNullable(clusterBackup)
            .flatMap(backup -> backup.state().volumeByName(volume.name()))
            .map(Volume::node)
            .filter(node -> !node.equals(volume.node()))
            .flatMap(world::hostOf);
    if (outdated.isPresent() && faults.withProbability(0.6)) {
      duringFaults(
          0,
          () -> {
            cluster.hostOf(volume.name()).ifPresent(this::cutPower);
            restoreCluster();
            world.boot(outdated.get());
          });
    }
  }

  private void mayFailAfterSwitchover(Volume volume) {
    if (cluster.has(VolumeFeature.FAILOVERS) && faults.withProbability(0.7)) {
      nextFailureAt = world.eventQueue().millis() + MIN_FAILURE_INTERVAL;
      duringFaults(
          faults.between(0, 500), () -> cluster.hostOf(volume.name()).ifPresent(this::cutPower));
    }
  }

  /** The singleton mostly fails over without a user. */
  private void mayRequestFailover(Node down) {
    if (cluster.has(VolumeFeature.FAILOVERS)
        && state().volumeByName("files").filter(it -> down.id().equals(it.node())).isPresent()
        && random.withProbability(0.8)) {
      duringFaults(random.between(100, 8_000), () -> requestFailover("files"));
    }
  }

  private String anyVolume() {
    return random.pick(volumes);
  }

  private SimHost anyHost() {
    return random.pick(world.hosts());
  }

  private ClusterState state() {
    return cluster.state();
  }
}
