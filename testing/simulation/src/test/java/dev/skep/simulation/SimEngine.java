package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SlotMounts;
import dev.skep.api.wire.agent.WrittenStamps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated container engine. It is the ground truth for what is running on a host. */
final class SimEngine {
  /** An image that declares {@link AcknowledgedWriteInvariant#OWN} with {@code VOLUME}. */
  static final String IMAGE_WITH_VOLUME = "database:1";

  private static final long MAX_CREATE_TIME = 6_000;
  private static final long STALL_POLL_INTERVAL = 5_000;

  private static final long MAX_START_TIME = 1_500;
  private static final long MAX_STOP_TIME = 10_000;
  private static final long MAX_TIME_TO_EARLY_EXIT = 90_000;
  private static final long MAX_JOB_DURATION = 12_000;
  private static final long MAX_UNREADY_TIME = 10_000;
  private static final long MAX_READY_TIME = 60_000;
  private static final int KILLED_EXIT_CODE = 137;

  private final SimWorld world;
  private final TreeMap<Id, Container> containers = new TreeMap<>();

  /** One entry per stalled pull. A restarted agent can start a second pull for the same task. */
  private final List<Id> stalledPulls = new ArrayList<>();

  private final TreeMap<String, SimVolume> volumes = new TreeMap<>();

  /** The files of the host's directories that containers have mounted, by path. */
  private final Map<String, SimVolume> directories = new HashMap<>();

  private VolumeInventory inventory = VolumeInventory.EMPTY;
  private Consumer<Id> listener = task -> {};
  private Runnable volumeListener = () -> {};

  /** The volumes that the guard container mounts. It survives a crash of the host. */
  private final Set<String> guarded = new HashSet<>();

  /**
   * The renamed volumes that the agent's instructions have not named yet. A separate container
   * protects each of them, however late the instructions arrive. The model then ends that
   * protection, to check that the instructions suffice.
   */
  private final Set<String> kept = new HashSet<>();

  private WrittenStamps written = new WrittenStamps();

  /** Whether the host can get no image, so that it creates no container. */
  boolean lacksImages;

  /** The time in milliseconds that a slow pull adds to the creation of each container. */
  long extraCreateMillis;

  /** Whether the disk rejects the writes of containers. */
  boolean readOnly;

  private int boots;
  private boolean available = true;
  private Runnable recoveryListener = () -> {};

  SimEngine(SimWorld world) {
    this.world = world;
  }

  /** The lifecycle phase of a container. */
  enum Phase {
    CREATED,
    STARTING,
    RUNNING,
    EXITED
  }

  /** A simulated container and the task that it belongs to. */
  static final class Container {
    private final AssignedTask task;
    private final List<String> volumes;

    /** The files at each target of a mount, from the container's start. */
    private final Map<String, SimVolume> files = new HashMap<>();

    private final Map<SimVolume, SimVolume.Content> written = new HashMap<>();
    private Phase phase = Phase.CREATED;
    private int exitCode;
    private boolean stopping;
    private boolean job;
    private boolean interrupted;
    private boolean ready;
    private boolean wasReady;

    private Container(AssignedTask task) {
      this.task = task;
      volumes = mountsOf(task).map(Mount::source).toList();
    }

    AssignedTask task() {
      return task;
    }

    /** Returns the names of the volumes that the container mounts. */
    List<String> volumes() {
      return volumes;
    }

    /** Returns the files at a path, or null if nothing is mounted there or it has never run. */
    @Nullable SimVolume filesAt(String path) {
      return files.get(path);
    }

    /** Returns the content that the container's last write to a volume has produced. */
    SimVolume.Content writtenTo(SimVolume volume) {
      return written.getOrDefault(volume, SimVolume.Content.EMPTY);
    }

    Phase phase() {
      return phase;
    }

    int exitCode() {
      return exitCode;
    }

    /** Returns whether the container passes its readiness check, or has none. */
    boolean isReady() {
      return ready;
    }

    boolean wasReady() {
      return wasReady || ready;
    }

    /** Returns whether the container stopped with its host or engine. */
    boolean wasInterrupted() {
      return interrupted;
    }
  }

  /** Sets the listener that is notified of every container change, replacing the previous one. */
  void listener(Consumer<Id> changed) {
    listener = changed;
  }

  /** Sets the listener that is notified when an outage ends, replacing the previous one. */
  void recoveryListener(Runnable recovered) {
    recoveryListener = recovered;
  }

  /** Returns whether the agent can reach the engine. The watchdog does not depend on it. */
  boolean isAvailable() {
    return available;
  }

  /** Returns the engine error that the agent reports, or an empty string if there is none. */
  String error() {
    return available ? "" : "engine unavailable";
  }

  /**
   * Starts an outage.
   *
   * @param liveRestore whether the containers keep running
   */
  void beginOutage(boolean liveRestore) {
    available = false;
    if (!liveRestore) {
      List.copyOf(containers.values()).stream()
          .filter(
              container -> container.phase == Phase.RUNNING || container.phase == Phase.STARTING)
          .forEach(container -> {
            container.interrupted = true;
            exit(container, 0);
          });
    }
  }

  void endOutage() {
    readOnly = false;
    if (!available) {
      available = true;
      recoveryListener.run();
    }
  }

  Collection<Container> containers() {
    return containers.values();
  }

  Optional<Container> container(Id task) {
    return Optional.ofNullable(containers.get(task));
  }

  /**
   * Pulls the image and creates the container. {@code done} receives an error message, or an empty
   * string on success.
   */
  void create(AssignedTask task, Consumer<String> done) {
    boolean fails =
        world.failureRandom().withProbability(world.faultSettings().startFailureRate)
            || lacksImages;
    if (world.failureRandom().withProbability(world.faultSettings().pullStallRate)) {
      stalledPulls.add(task.id());
      stallPull(task, done, world.eventQueue().millis() + world.faultSettings().pullStallTimeout);
      return;
    }
    schedule(
        extraCreateMillis + world.latencyRandom().between(5, MAX_CREATE_TIME),
        () -> {
          boolean incomplete =
              mountsOf(task)
                  .flatMap(mount -> volume(mount.source()).stream())
                  .anyMatch(it -> it.incomplete);
          if (!fails && !incomplete) {
            containers.putIfAbsent(task.id(), new Container(task));
            mountsOf(task).forEach(mount -> createVolume(mount, task.service()));
          }
          String error = incomplete ? "the volume is an incomplete copy" : "";
          done.accept(fails ? "No such image: " + task.spec().container().image() : error);
          listener.accept(task.id());
        });
  }

  /**
   * Simulates a pull from an unresponsive registry. The pull stays stalled even after fault
   * injection stops, but a new attempt can succeed.
   */
  private void stallPull(AssignedTask task, Consumer<String> done, long deadline) {
    schedule(
        STALL_POLL_INTERVAL,
        () -> {
          boolean desired =
              world.consensus().state().task(task.id()).filter(Task::shouldRun).isPresent();
          if (desired && world.eventQueue().millis() < deadline) {
            stallPull(task, done, deadline);
            return;
          }
          stalledPulls.remove(task.id());
          if (desired) {
            done.accept("the registry is not responding");
            listener.accept(task.id());
          } else {
            create(task, done);
          }
        });
  }

  /** Creates a volume if it does not exist. Volumes survive crashes and leaving the cluster. */
  void createVolume(String name) {
    if (!hasVolume(name)) {
      createCopy(name, "");
    }
  }

  private void createVolume(Mount mount, Id service) {
    if (!hasVolume(mount.source())) {
      Map<String, String> labels =
          Volume.ownerIn(mount.volumeLabels()).isPresent() ? mount.volumeLabels() : Map.of();
      create(mount.source(), "", labels, service);
    }
  }

  /** Creates a volume that is incomplete, unless the copy ID is empty. */
  SimVolume createCopy(String name, String copy) {
    return create(name, copy, Map.of(), null);
  }

  private SimVolume create(
      String name, String copy, Map<String, String> labels, @Nullable Id creator) {
    SimVolume volume = new SimVolume(name, copy, world.eventQueue().millis());
    volume.labels = labels;
    volume.creator = creator;
    volumes.put(name, volume);
    updateInventory();
    return volume;
  }

  /** Marks the volume with the given copy ID as complete. */
  void markComplete(String copy) {
    volumes.values().stream()
        .filter(volume -> volume.copy.equals(copy))
        .forEach(volume -> volume.incomplete = false);
    updateInventory();
  }

  /** Gives the files of a volume another name, which is protected from a prune immediately. */
  void renameVolume(String name, String newName) {
    SimVolume.Content content = volume(name).orElseThrow().content;
    kept.add(newName);
    createCopy(newName, "").content = content;
    removeVolume(name);
  }

  void removeVolume(String name) {
    volumes.remove(name);
    guarded.remove(name);
    kept.remove(name);
    updateInventory();
  }

  /** Sets the listener that is notified of every volume change, replacing the previous one. */
  void volumeListener(Runnable changed) {
    volumeListener = changed;
    // The listener belongs to a new agent, which does not remember the stamps of the previous one.
    written = new WrittenStamps();
  }

  /** Protects and stamps the volumes on behalf of a node's agent. */
  void reconcileVolumes(Id node, List<AssignedVolume> assigned) {
    guarded.clear();
    written.retain(assigned);
    for (AssignedVolume instructions : assigned) {
      volume(instructions.name())
          .ifPresent(volume -> {
            if (instructions.protect()) {
              guarded.add(volume.name);
              kept.remove(volume.name);
            }
            if (instructions.needsStamp(inventory())) {
              volume.stamp = instructions.stamp();
              volume.stampedBy = node;
              written.add(instructions);
              updateInventory();
            } else if (instructions.awaitsConfirmation(inventory())) {
              written.add(instructions);
            }
            if (instructions.isRewound(inventory(), volume.position)) {
              volume.stamp = Objects.requireNonNull(instructions.stamp()).asOutdated();
              updateInventory();
            }
          });
    }
  }

  void updateInventory() {
    Map<String, VolumeStamp> stamps = new HashMap<>();
    volumes.forEach((name, volume) ->
        Optional.ofNullable(volume.stamp).ifPresent(stamp -> stamps.put(name, stamp)));
    Map<String, Id> owners = new HashMap<>();
    volumes.forEach((name, volume) ->
        Volume.ownerIn(volume.labels).ifPresent(owner -> owners.put(name, owner)));
    Map<String, String> incomplete = new HashMap<>();
    volumes.values().stream()
        .filter(it -> it.incomplete)
        .forEach(it -> incomplete.put(it.name, it.copy));
    inventory =
        VolumeInventory.of(
                volumes.values().stream().filter(it -> !it.incomplete).map(it -> it.name).toList(),
                Set.of())
            .withStamps(stamps)
            .withIncomplete(incomplete)
            .withOwners(owners);
    volumeListener.run();
  }

  /**
   * Deletes the volumes that only stopped containers mount, like a container prune followed by a
   * volume prune, and returns them.
   *
   * @param withoutGuards whether the user first removes the containers that protect volumes
   */
  List<SimVolume> pruneVolumes(boolean withoutGuards) {
    List<SimVolume> unused =
        volumes.values().stream()
            .filter(it -> !isInUse(it.name))
            .filter(it -> withoutGuards || !isProtected(it))
            .toList();
    unused.forEach(volume -> removeVolume(volume.name));
    return unused;
  }

  private boolean isProtected(SimVolume volume) {
    return volume.incomplete || guarded.contains(volume.name) || kept.contains(volume.name);
  }

  /** Returns whether a container that is running or can still start mounts a volume. */
  boolean isInUse(String name) {
    return containers.values().stream()
        // A container that a crash has killed can be started again.
        .filter(it -> it.phase != Phase.EXITED || it.exitCode == KILLED_EXIT_CODE)
        .anyMatch(it -> it.volumes.contains(name));
  }

  /** Returns whether a container prevents a deletion by skep, which removes stopped containers. */
  boolean hasProcess(String volume) {
    return containers.values().stream()
        .filter(it -> it.phase == Phase.STARTING || it.phase == Phase.RUNNING)
        .anyMatch(it -> it.volumes.contains(volume));
  }

  boolean hasWriter(String volume) {
    return containers.values().stream()
        .anyMatch(it -> it.phase == Phase.RUNNING && it.volumes.contains(volume));
  }

  /** Lets each running container write to its volumes. */
  void write() {
    containers.values().stream().filter(it -> it.phase == Phase.RUNNING).forEach(this::write);
  }

  private void write(Container container) {
    if (!readOnly) {
      container.files.values().stream()
          .distinct()
          .forEach(volume -> {
            volume.write(world.eventQueue().now());
            container.written.put(volume, volume.content);
          });
    }
  }

  /** An anonymous volume has no name, so it ends with its container. */
  private void mountFiles(Container container) {
    mountsOf(container.task)
        .forEach(mount ->
            volume(mount.source()).ifPresent(it -> container.files.put(mount.target(), it)));
    Stream.concat(
            imageVolumesOf(container.task).stream(),
            container.task.spec().container().mounts().stream()
                .filter(it -> it.source().isEmpty())
                .map(Mount::target))
        .forEach(path -> container.files.computeIfAbsent(path, _ -> new SimVolume("", "", 0)));
    container.task.spec().container().mounts().stream()
        .filter(mount -> mount.type() == Mount.Type.BIND)
        .forEach(mount ->
            container.files.put(
                mount.target(),
                directories.computeIfAbsent(mount.source(), path -> new SimVolume(path, "", 0))));
  }

  /** Returns the paths that a task's image declares with {@code VOLUME}. */
  static List<String> imageVolumesOf(AssignedTask task) {
    return task.spec().container().image().equals(IMAGE_WITH_VOLUME)
        ? List.of(AcknowledgedWriteInvariant.OWN)
        : List.of();
  }

  private Stream<SimVolume> volumesOf(Container container) {
    return container.volumes.stream().flatMap(name -> volume(name).stream());
  }

  Optional<SimVolume> volume(String name) {
    return Optional.ofNullable(volumes.get(name));
  }

  Collection<SimVolume> volumes() {
    return volumes.values();
  }

  private static Stream<Mount> mountsOf(AssignedTask task) {
    return Stream.of(
            mountOf(task).stream(),
            task.spec().container().mounts().stream().skip(1),
            SlotMounts.of(task, imageVolumesOf(task)).stream())
        .flatMap(mounts -> mounts)
        .filter(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty());
  }

  private static Optional<Mount> mountOf(AssignedTask task) {
    return VolumeInvariant.mountOf(task.spec().container().mounts(), task.slot());
  }

  boolean hasVolume(String name) {
    return volumes.containsKey(name);
  }

  VolumeInventory inventory() {
    return written.filter().apply(inventory);
  }

  /** Returns whether an image pull is stalled. */
  boolean hasStalledPull() {
    return !stalledPulls.isEmpty();
  }

  /**
   * Starts a created container, which then either runs or fails immediately.
   *
   * @param job whether the container runs to completion
   */
  void start(Id task, boolean job) {
    Container container = requireContainer(task);
    container.job = job;
    container.interrupted = false;
    container.phase = Phase.STARTING;
    String image = container.task.spec().container().image();
    boolean fails =
        world.failureRandom().withProbability(world.faultSettings().startFailureRate)
            || image.equals(world.faultSettings().brokenImage)
            || image.equals(SimRepository.CRASHING_IMAGE)
            || ImageUpdateSimulationTest.isBad(image);
    schedule(
        world.latencyRandom().between(5, MAX_START_TIME),
        () -> {
          if (container.phase != Phase.STARTING) {
            return;
          }
          if (fails) {
            exit(container, 127);
          } else {
            container.phase = Phase.RUNNING;
            volumesOf(container).forEach(world::onVolumeOpened);
            mountFiles(container);
            write(container);
            world.onContainerStarted();
            scheduleExit(container);
            container.ready = container.task.spec().container().readiness() == null;
            if (!container.ready) {
              scheduleReadiness(container, true);
            }
            listener.accept(task);
          }
        });
  }

  /** Lets the readiness of a container come and go. After the faults have stopped, it stays. */
  private void scheduleReadiness(Container container, boolean ready) {
    schedule(
        world.latencyRandom().between(10, ready ? MAX_UNREADY_TIME : MAX_READY_TIME),
        () -> {
          if (container.phase == Phase.RUNNING && (ready || !world.isFaultFree())) {
            setReady(container, ready);
            if (!ready || world.failureRandom().withProbability(0.5)) {
              scheduleReadiness(container, !ready);
            }
          }
        });
  }

  /** Changes the readiness of a running container, which must begin with {@code true}. */
  void setReady(Container container, boolean ready) {
    container.ready = ready;
    container.wasReady = true;
    listener.accept(container.task.id());
  }

  private void scheduleExit(Container container) {
    if (container.job) {
      scheduleCompletion(container);
      return;
    }
    if (world.failureRandom().withProbability(world.faultSettings().earlyExitRate)) {
      int exitCode = world.failureRandom().below(2);
      long lifetime = world.latencyRandom().between(10, MAX_TIME_TO_EARLY_EXIT);
      schedule(
          lifetime,
          () -> {
            if (container.phase == Phase.RUNNING && !world.isFaultFree()) {
              exit(container, exitCode);
            }
          });
    }
  }

  /**
   * Schedules the exit of a job container. After fault injection has stopped, jobs always exit
   * successfully.
   */
  private void scheduleCompletion(Container container) {
    boolean fails = world.failureRandom().withProbability(world.faultSettings().earlyExitRate);
    schedule(
        world.latencyRandom().between(10, MAX_JOB_DURATION),
        () -> {
          if (container.phase == Phase.RUNNING) {
            exit(container, fails && !world.isFaultFree() ? 1 : 0);
          }
        });
  }

  /** Stops a running container, which exits within its grace period. */
  void stop(Id task) {
    Container container = requireContainer(task);
    if (!container.stopping) {
      container.stopping = true;
      world.onContainerStop(container.task);
      long stopTime = world.faultSettings().stopTime;
      schedule(
          stopTime > 0 ? stopTime : world.latencyRandom().between(5, MAX_STOP_TIME),
          () -> {
            if (container.phase == Phase.RUNNING) {
              // A database writes until the end of its shutdown.
              write(container);
              exit(container, 143);
            }
          });
    }
  }

  /** Makes the running containers of an image exit with an error. */
  void failContainers(String image) {
    containers.values().stream()
        .filter(it -> it.phase == Phase.RUNNING && it.task.spec().container().image().equals(image))
        .toList()
        .forEach(container -> exit(container, 1));
  }

  /** Kills a container immediately on behalf of the watchdog. */
  void kill(Id task) {
    container(task)
        .filter(found -> found.phase == Phase.RUNNING || found.phase == Phase.STARTING)
        .ifPresent(found -> {
          world.trace().log("watchdog", names -> "kills " + names.of(task));
          exit(found, KILLED_EXIT_CODE);
        });
  }

  void remove(Id task) {
    containers.remove(task);
  }

  private void exit(Container container, int exitCode) {
    container.phase = Phase.EXITED;
    container.exitCode = exitCode;
    listener.accept(container.task.id());
  }

  private Container requireContainer(Id task) {
    @Nullable Container container = containers.get(task);
    if (container == null) {
      throw new IllegalStateException("no container for task " + task);
    }
    return container;
  }

  /** Simulates a host crash. All containers stop, and they are optionally deleted as well. */
  void crash(boolean losesContainers) {
    boots++;
    stalledPulls.clear();
    listener = task -> {};
    if (losesContainers) {
      containers.clear();
    }
    for (Iterator<Container> all = containers.values().iterator(); all.hasNext(); ) {
      Container container = all.next();
      container.stopping = false;
      if (container.phase == Phase.RUNNING || container.phase == Phase.STARTING) {
        container.phase = Phase.EXITED;
        container.exitCode = KILLED_EXIT_CODE;
        container.interrupted = true;
      }
    }
  }

  /** Restarts a container that was stopped by a host crash. */
  void restartAfterCrash(Id task) {
    container(task)
        .filter(
            container -> container.phase == Phase.EXITED && container.exitCode == KILLED_EXIT_CODE)
        .ifPresent(container -> start(task, container.job));
  }

  /** Removes all containers, as happens when the node leaves the cluster. */
  void wipe() {
    boots++;
    stalledPulls.clear();
    listener = task -> {};
    containers.clear();
    guarded.clear();
    kept.clear();
  }

  /** Schedules an action that is canceled if the host crashes first. */
  private void schedule(long millis, Runnable action) {
    int boot = boots;
    world
        .eventQueue()
        .schedule(
            millis,
            () -> {
              if (boot == boots) {
                action.run();
              }
            });
  }
}
