package dev.skep.simulation;

import static dev.skep.simulation.BackupOperations.backup;
import static dev.skep.simulation.BackupOperations.service;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.VolumeAdmission;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.StoredVolume;
import dev.skep.controllers.volume.RemovalPlanner;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster whose services write to volumes. It runs all volume tasks of the leader with
 * their real planners, and checks all volume invariants.
 */
final class VolumeCluster {
  /** The backup from which users restore volumes. It always exists, but can be suspended. */
  static final String RESTORED_BACKUP = "offsite";

  /** The volumes that can have a standby. The first two belong to one service. */
  static final List<String> STANDBY_VOLUMES = List.of("db", "db-wal", "files");

  private static final long POLL_INTERVAL = 1_000;

  /** Maximum time between the inspection and the deletion of a volume, in milliseconds. */
  private static final long MAX_REMOVAL_DELAY = 1_500;

  private static final StandbySpec STANDBY =
      StandbySpec.every(Duration.ofSeconds(5)).withMaxAge(Duration.ofMinutes(10));

  private final SimWorld world;
  private final Set<VolumeFeature> features;
  private final SimVolumeTasks volumeTasks;
  private final SimStandbyTasks standbyTasks;
  private final VolumeInstanceInvariant instances = new VolumeInstanceInvariant();
  private final ClusterRestoreInvariant clusterRestores;
  private final NewestDataInvariant newest;
  private final FirstRemedyInvariant remedies;
  private final List<ServiceSpec> services = new ArrayList<>();
  private final List<ScheduledBackup> backups = new ArrayList<>();

  /** Creates the services and backups that the features need, in a world that has not started. */
  VolumeCluster(SimWorld world, Set<VolumeFeature> features) {
    this.world = world;
    this.features = features;
    volumeTasks = new SimVolumeTasks(world);
    standbyTasks = new SimStandbyTasks(world);
    clusterRestores = new ClusterRestoreInvariant(world);
    world.invariants().add(new VolumeModelInvariant());
    world.invariants().add(new DepartureInvariant());
    world.invariants().add(instances);
    world.invariants().add(clusterRestores);
    newest = new NewestDataInvariant(world);
    world.invariants().add(newest);
    remedies = new FirstRemedyInvariant(world);
    world.invariants().add(remedies);
    defineServices();
    backups.add(backup(RESTORED_BACKUP, "s3:remote", "db"));
    if (has(VolumeFeature.BACKUPS)) {
      backups.add(backup("files", "/local", "files"));
      backups.add(backup("shards", "/local", "shard-*"));
    }

    world.startWithoutOperators();
    applyMissing();
    volumeTasks.start();
    standbyTasks.start();
  }

  private void defineServices() {
    ServiceSpec db = SpecModifier.volume("db-wal").apply(service("db", 1, "db"));
    ServiceSpec files =
        has(VolumeFeature.SHARING_REPLICAS)
            ? service("files", 2, "files").withSharesVolumes(true)
            : service("files", 1, "files");
    if (has(VolumeFeature.FAILOVERS) || has(VolumeFeature.FAULTY_HOSTS)) {
      db =
          db.withTask(db.task().withIsolation(new IsolationPolicy(null, Duration.ofSeconds(15))))
              .withStandby(STANDBY.withFailover(StandbySpec.Failover.AUTOMATIC));
      files = files.withStandby(STANDBY);
    } else if (has(VolumeFeature.STANDBYS) || has(VolumeFeature.SWITCHOVERS)) {
      db = db.withStandby(STANDBY);
      files = files.withStandby(STANDBY);
    }
    services.add(db);
    services.add(files);
    if (has(VolumeFeature.BACKUPS)) {
      services.add(service("live", 1, "shard-live").withBackup(null));
      services.add(service("shard", 2, "shard-" + SpecGenerator.SLOT));
    }
  }

  boolean has(VolumeFeature feature) {
    return features.contains(feature);
  }

  /** Returns the specs with which the services were created. */
  List<ServiceSpec> services() {
    return services;
  }

  List<ScheduledBackup> backups() {
    return backups;
  }

  /** Returns the names of the volumes that the tasks of the services mount, one list per task. */
  List<List<String>> volumesByTask() {
    return services.stream()
        .flatMap(spec ->
            LongStream.rangeClosed(1, replicas(spec))
                .mapToObj(slot ->
                    spec.task().container().mounts().stream()
                        .map(mount -> mount.source().replace(SpecGenerator.SLOT, "" + slot))
                        .toList()))
        .distinct()
        .toList();
  }

  List<String> volumes() {
    return volumesByTask().stream().flatMap(Collection::stream).toList();
  }

  static long replicas(ServiceSpec spec) {
    return ((ServiceSpec.Mode.Replicated) spec.mode()).replicas();
  }

  ClusterState state() {
    return world.consensus().state();
  }

  /** Returns the host of the node to which a volume is bound. */
  Optional<SimHost> hostOf(String volume) {
    return state().volumeByName(volume).map(Volume::node).flatMap(world::hostOf);
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    Set<String> all = new TreeSet<>(volumeTasks.observed());
    all.addAll(standbyTasks.observed());
    all.addAll(clusterRestores.observed());
    all.addAll(newest.observed());
    all.addAll(remedies.observed());
    return all;
  }

  /** Runs the world until a condition holds, and returns false if the deadline passes first. */
  boolean runUntil(long deadlineMillis, BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (world.eventQueue().millis() >= deadlineMillis) {
        return false;
      }
      world.runFor(POLL_INTERVAL);
    }
    return true;
  }

  /** Creates the services and backups that the state lacks, and restores the replica counts. */
  void applyMissing() {
    for (ServiceSpec spec : services) {
      Optional<ServiceSpec> current =
          state().serviceByName(spec.name()).flatMap(it -> state().spec(it.id()));
      if (current.isEmpty()) {
        world.submit(new ServiceOperations(world, world.generator()).create(spec));
      } else if (!current.get().mode().equals(spec.mode())) {
        world.submit(ServiceOperations.scale(spec.name(), replicas(spec)));
      }
    }
    backups.stream()
        .filter(it -> state().idByName(Kind.BACKUP, it.meta().name()).isEmpty())
        .forEach(this::apply);
  }

  /** Creates a backup. It is suspended unless backups are enabled and faults are injected. */
  void apply(ScheduledBackup backup) {
    world.submit(
        BackupOperations.apply(backup, !has(VolumeFeature.BACKUPS) || world.isFaultFree()));
  }

  /**
   * Takes an image of the disk of a host, and returns the action that restores it. That affects the
   * volumes that still have the same stamp.
   */
  Runnable takeImage(SimHost host) {
    List<Runnable> steps = new ArrayList<>();
    for (SimVolume volume : host.engine().volumes()) {
      @Nullable VolumeStamp stamp = volume.stamp;
      Consumer<Instant> image = volume.takeImage();
      steps.add(() -> {
        if (stamp != null
            && stamp.bound()
            && stamp.equals(volume.stamp)
            && volume.exchanges.isEmpty()) {
          world.trace().log("! " + host.name(), "volume " + volume.name + " goes back in time");
          image.accept(world.eventQueue().now());
          world.invariants().onVolumeRewound(host, volume);
        }
      });
    }
    return () -> steps.forEach(Runnable::run);
  }

  /** Runs the first command that skep advises for a volume, if it continues from another copy. */
  void followFirstRemedy(String name) {
    ClusterState state = state();
    Optional<Reason> advice = remedies.checkAdvice(state, name);
    if (advice.filter(it -> it.is(ReasonCode.VOLUME_FAILOVER_AVAILABLE)).isPresent()) {
      world.submit(
          "fail over " + name, (now, request) -> FailoverAdmission.start(now, request, name, null));
    } else if (advice.filter(it -> it.is(ReasonCode.VOLUME_RESTORABLE)).isPresent()) {
      state.nodesById().stream()
          .filter(Node::acceptsTasks)
          .findFirst()
          .ifPresent(node ->
              world.submit(BackupOperations.restore(RESTORED_BACKUP, name, node.meta().name())));
    }
  }

  /** Prunes a host. The invariants check the result before they accept it as a user's deletion. */
  void prune(SimHost host) {
    if (host.isUp() && host.engine().isAvailable()) {
      for (SimVolume volume : host.engine().pruneVolumes(false)) {
        world.trace().log(host.name(), "a prune deletes volume " + volume.name);
        if (host.node().equals(volume.stampedBy)) {
          instances.checkPruned(state(), volume);
        }
        standbyTasks.checkPruned(host, volume);
        world.invariants().onVolumeDeleted(host, volume);
      }
    }
  }

  /** Runs {@code skep volume rm --force --node}. Other operations continue after its inspection. */
  void remove(String name, SimHost host) {
    if (selectForRemoval(name, host).isEmpty()) {
      return;
    }
    RemovalPlanner planner = new RemovalPlanner(state(), name);
    Optional<StoredVolume> observed = host.engine().volume(name).map(SimVolume::inspect);
    world
        .eventQueue()
        .schedule(
            world.latencyRandom().between(10, MAX_REMOVAL_DELAY),
            () ->
                selectForRemoval(name, host)
                    .ifPresent(node ->
                        remove(name, host, node, planner.plan(state(), node.id(), observed))));
  }

  private void remove(String name, SimHost host, Node node, RemovalPlanner.Step step) {
    boolean removed =
        switch (step) {
          case RemovalPlanner.Delete(StoredVolume observed) ->
              host.engine()
                      .volume(name)
                      .filter(it -> it.inspect().isUnchangedSince(observed))
                      .isPresent()
                  && delete(name, host, false);
          case RemovalPlanner.Forget _ -> host.isUp() && host.engine().isAvailable();
          case RemovalPlanner.NotFound _, RemovalPlanner.Changed _ -> false;
        };
    if (removed) {
      world.submit(
          "record the removal of " + name,
          (state, request) -> VolumeAdmission.recordRemoval(state, request, name, node));
    }
  }

  private Optional<Node> selectForRemoval(String name, SimHost host) {
    try {
      return Optional.of(
          VolumeAdmission.selectForRemoval(state(), name, host.name(), false, true).getFirst());
    } catch (RejectedException _) {
      return Optional.empty();
    }
  }

  /**
   * Deletes a volume and its guard with Docker, and returns false if that is impossible.
   *
   * @param recreate whether to create an empty volume with the same name
   */
  boolean delete(String name, SimHost host, boolean recreate) {
    SimEngine engine = host.engine();
    Optional<SimVolume> volume = engine.volume(name);
    if (volume.isEmpty() || !host.isUp() || !engine.isAvailable() || engine.isInUse(name)) {
      return false;
    }
    world
        .trace()
        .log(
            "! " + host.name(),
            (recreate ? "a user re-creates volume " : "a user deletes volume ") + name);
    engine.removeVolume(name);
    world.invariants().onVolumeDeleted(host, volume.get());
    if (recreate) {
      engine.createCopy(name, "").recreated = true;
    }
    return true;
  }
}
