package dev.skep.agent;

import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.ForeignWriter;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.LogStore;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SimulatedRuntime;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adds fault injection to a {@link SimulatedRuntime}. */
public final class FaultyRuntime implements ContainerRuntime {
  /** The images that the node lacks until they are pulled. */
  final Set<String> missingImages = ConcurrentHashMap.newKeySet();

  /** The credentials of each pull so far. */
  final List<List<RegistryCredentials>> pulls = new CopyOnWriteArrayList<>();

  /** The error with which pulls fail, or an empty string if they succeed. */
  volatile String pullError = "";

  /** The temporary error with which creations fail, or an empty string if they succeed. */
  volatile String temporaryCreateError = "";

  /** The number of further creations that miss their image, even if it exists before and after. */
  final AtomicInteger creationsWithoutImage = new AtomicInteger();

  /** Runs at the beginning of each pull. */
  volatile Runnable beforePull = () -> {};

  /** The node's disk, or null if it has none. It must be set before the agent is created. */
  @Nullable FakeDisk disk;

  /** Runs at the beginning of the next start call only. */
  final AtomicReference<Runnable> beforeNextStart = new AtomicReference<>(() -> {});

  private final SimulatedRuntime delegate = new SimulatedRuntime(Tasks.HOST);
  private final Function<AssignedTask, Behavior> behaviors;
  private final Map<Id, AssignedTask> tasks = new ConcurrentHashMap<>();
  private final Map<Id, Integer> exitCodes = new ConcurrentHashMap<>();
  private final Map<Id, Health> healthResults = new ConcurrentHashMap<>();
  private final Map<Id, Integer> restarts = new ConcurrentHashMap<>();
  private final List<Watcher> watchers = new CopyOnWriteArrayList<>();
  private volatile Map<Id, String> delayed = Map.of();
  private final Set<Id> paused = ConcurrentHashMap.newKeySet();
  private final Set<Id> signaled = ConcurrentHashMap.newKeySet();
  private final Set<Id> stoppedWithEngine = ConcurrentHashMap.newKeySet();
  private int boots;
  private volatile boolean unavailable;
  private volatile boolean droppingEvents;

  public volatile String diskFailure = "";
  public volatile Runnable duringDiskCheck = () -> {};

  /** The container that writes to the volumes of all tasks, or null if there is none. */
  volatile @Nullable ForeignWriter foreignWriter;

  final Set<String> missingPaths = ConcurrentHashMap.newKeySet();
  final Map<String, Finding> hostPaths = new ConcurrentHashMap<>();

  /**
   * The simulated behavior of a task's container.
   *
   * @param createError the error returned on creation, or an empty string for success
   * @param startError the error returned on start, or an empty string for success
   * @param healthCheck whether the container has a health check, whose result is set with {@link
   *     #health}
   * @param ignoresStopSignal whether the container keeps running until it is killed
   * @param endlessPull whether the image pull never completes
   */
  public record Behavior(
      String createError,
      String startError,
      boolean healthCheck,
      boolean ignoresStopSignal,
      boolean endlessPull) {
    /** The default behavior, in which every operation succeeds. */
    public static final Behavior DEFAULT = new Behavior("", "", false, false, false);
  }

  public FaultyRuntime(Function<AssignedTask, Behavior> behaviors) {
    this.behaviors = behaviors;
    delegate.watch(
        new Watcher() {
          @Override
          public void onChanged(Id task) {
            notifyChanged(task);
          }

          @Override
          public void onStarted(Id task) {
            watchers.forEach(watcher -> watcher.onStarted(task));
          }

          @Override
          public void onEventsLost() {
            watchers.forEach(Watcher::onEventsLost);
          }
        });
  }

  /** Simulates a task's container exiting on its own. */
  void exit(Id task, int exitCode) {
    if (delegate.observe(handle(task)) instanceof Running) {
      exitCodes.put(task, exitCode);
      delegate.kill(handle(task));
    }
  }

  /** Simulates a reboot while no agent runs. The running containers exit with the given code. */
  void reboot(int exitCode) {
    boots++;
    tasks.keySet().forEach(task -> exit(task, exitCode));
  }

  /** Simulates a restart of the engine, which stops a container with the given exit code. */
  void restartEngine(Id task, int exitCode) {
    stoppedWithEngine.add(task);
    exit(task, exitCode);
  }

  /** Simulates a signal from another client, to which the container does not respond yet. */
  void signalExternally(Id task) {
    signaled.add(task);
    watchers.forEach(watcher -> watcher.onSignaled(task));
  }

  /** Simulates {@code docker stop} on a container that exits with code 0. */
  void stopExternally(Id task) {
    signalExternally(task);
    exit(task, 0);
  }

  /** Pauses or unpauses a running container. */
  void setPaused(Id task, boolean enabled) {
    if (enabled) {
      paused.add(task);
    } else {
      paused.remove(task);
    }
    notifyChanged(task);
  }

  @Override
  public Observation observeWithExitCause(ContainerHandle handle) throws RuntimeFailure {
    ObservedContainer found = observe(handle);
    Id task = handle.task();
    return new Observation(
        found,
        found instanceof ObservedContainer.Exited && stoppedWithEngine.contains(task),
        signaled.contains(task));
  }

  /** Sets the health check result of a running container. */
  void health(Id task, Health result) {
    healthResults.put(task, result);
    notifyChanged(task);
  }

  /** Simulates another client removing a task's container. */
  void removeExternally(Id task) {
    delegate.remove(handle(task));
    notifyChanged(task);
  }

  /** Simulates another client restarting a running container, which gives it a new process ID. */
  void restart(Id task) {
    restarts.merge(task, 1, Integer::sum);
    notifyChanged(task);
  }

  /** Adds a running container that has no assignment. */
  void addOrphan(AssignedTask task) {
    tasks.put(task.id(), task);
    delegate.create(task, Map.of());
    delegate.start(ContainerHandle.of(task));
  }

  /** Starts or ends an engine outage. Containers keep running during the outage. */
  public void setOutage(boolean enabled) {
    unavailable = enabled;
    if (!enabled) {
      watchers.forEach(Watcher::onEventsLost);
    }
  }

  /** Starts or stops dropping events. When delivery resumes, watchers are notified of the loss. */
  void setDropEvents(boolean enabled) {
    droppingEvents = enabled;
    if (!enabled) {
      watchers.forEach(Watcher::onEventsLost);
    }
  }

  /** Simulates a temporary failure to create the given networks, with the given reasons. */
  void delayNetworks(Map<Id, String> networks) {
    delayed = Map.copyOf(networks);
  }

  @Override
  public Node.Description describe() throws RuntimeFailure {
    return available().describe();
  }

  @Override
  public Node.Description describeHost() {
    return delegate.describeHost();
  }

  @Override
  public boolean lacksPath(String path) {
    return missingPaths.contains(path);
  }

  @Override
  public Finding inspectHostPath(String path, boolean compare) {
    Finding found = hostPaths.getOrDefault(path, Finding.of(Content.EMPTY));
    return compare ? found : Finding.of(found.content());
  }

  @Override
  public Optional<ForeignWriter> findForeignWriter(AssignedTask task) {
    return Optional.ofNullable(foreignWriter);
  }

  @Override
  public String checkDisk() throws RuntimeFailure {
    available();
    duringDiskCheck.run();
    return diskFailure;
  }

  @Override
  public void ping() throws RuntimeFailure {
    available().ping();
  }

  @Override
  public List<String> foreignClusterAddresses() {
    return delegate.foreignClusterAddresses();
  }

  @Override
  public String epoch() {
    return delegate.epoch() + boots;
  }

  @Override
  public List<ContainerSummary> list() throws RuntimeFailure {
    return available().list();
  }

  @Override
  public VolumeInventory volumes() throws RuntimeFailure {
    return available().volumes();
  }

  @Override
  public VolumeInventory volume(String name) throws RuntimeFailure {
    return available().volume(name);
  }

  @Override
  public void stampVolume(String name, VolumeStamp stamp) throws RuntimeFailure {
    available().stampVolume(name, stamp);
  }

  @Override
  public Watch watchVolumes(Runnable listener) {
    return delegate.watchVolumes(listener);
  }

  @Override
  public ObservedContainer observe(ContainerHandle handle) throws RuntimeFailure {
    Id task = handle.task();
    Health health = healthResults.getOrDefault(task, Health.NONE);
    return switch (available().observe(handle)) {
      case Running running ->
          new Running(
              running.container(),
              running.pid() + restarts.getOrDefault(task, 0),
              health,
              running.ports(),
              null,
              0,
              paused.contains(task));
      case Exited exited ->
          new Exited(
              exited.container(),
              exitCodes.getOrDefault(task, exited.exitCode()),
              health,
              "",
              null);
      case ObservedContainer other -> other;
    };
  }

  @Override
  public NetworkResult ensureNetworks(List<Overlay> networks) throws RuntimeFailure {
    List<Overlay> created = available().ensureNetworks(networks).available();
    return new NetworkResult(
        created.stream().filter(network -> !delayed.containsKey(network.id())).toList(), delayed);
  }

  @Override
  public boolean hasImage(AssignedTask task) throws RuntimeFailure {
    return available().hasImage(task)
        && !missingImages.contains(task.spec().container().image())
        && (disk == null || disk.images.contains(task.spec().container().image()))
        && !behaviors.apply(task).endlessPull();
  }

  @Override
  public void pullImage(AssignedTask task, List<RegistryCredentials> credentials)
      throws RuntimeFailure, InterruptedException {
    beforePull.run();
    available().pullImage(task, credentials);
    pulls.add(credentials);
    if (!pullError.isEmpty()) {
      throw new RuntimeFailure.Rejected(pullError);
    }
    if (disk != null) {
      disk.pull(task);
    }
    missingImages.remove(task.spec().container().image());
    if (behaviors.apply(task).endlessPull()) {
      new CountDownLatch(1).await();
    }
  }

  @Override
  public Optional<ImageStore> images() {
    return disk == null ? delegate.images() : Optional.of(disk);
  }

  @Override
  public ObservedContainer create(AssignedTask task, Map<String, Bytes> payloads)
      throws RuntimeFailure {
    if (!hasImage(task) || creationsWithoutImage.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
      throw new RuntimeFailure.Rejected("No such image: " + task.spec().container().image())
          .asMissingImage();
    }
    if (!temporaryCreateError.isEmpty()) {
      throw new RuntimeFailure.Unavailable(temporaryCreateError);
    }
    Behavior behavior = behaviors.apply(task);
    if (!behavior.createError().isEmpty()) {
      throw new RuntimeFailure.Rejected(behavior.createError());
    }
    tasks.put(task.id(), task);
    exitCodes.remove(task.id());
    stoppedWithEngine.remove(task.id());
    signaled.remove(task.id());
    healthResults.put(task.id(), behavior.healthCheck() ? Health.STARTING : Health.NONE);
    return delegate.create(task, payloads);
  }

  @Override
  public void start(ContainerHandle handle) throws RuntimeFailure {
    beforeNextStart.getAndSet(() -> {}).run();
    if (available().observe(handle) instanceof ObservedContainer.Absent) {
      throw new RuntimeFailure.Rejected("No such container: " + handle.name());
    }
    String error = behavior(handle).startError();
    if (!error.isEmpty()) {
      throw new RuntimeFailure.Rejected(error);
    }
    available().start(handle);
  }

  @Override
  public int runHealthCheck(String container, List<String> command) throws RuntimeFailure {
    return available().runHealthCheck(container, command);
  }

  @Override
  public int runHook(String container, LifecycleHook hook) throws RuntimeFailure {
    return available().runHook(container, hook);
  }

  @Override
  public int runReadinessCheck(String container, ReadinessCheck check) throws RuntimeFailure {
    return available().runReadinessCheck(container, check);
  }

  @Override
  public void signal(ContainerHandle handle) throws RuntimeFailure {
    if (!behavior(handle).ignoresStopSignal()) {
      available().signal(handle);
    }
  }

  @Override
  public void kill(ContainerHandle handle) throws RuntimeFailure {
    available().kill(handle);
  }

  @Override
  public void remove(ContainerHandle handle) throws RuntimeFailure {
    available().remove(handle);
    if (disk != null) {
      disk.layerBytes.remove(handle.task());
    }
  }

  @Override
  public void reclaim(ContainerHandle handle, String error, boolean withVolumes)
      throws RuntimeFailure {
    remove(handle);
    if (withVolumes
        && disk != null
        && disk.volumeUsers.contains(handle.task())
        && Volume.isAnonymous(disk.volumeName)) {
      disk.volumeBytes = 0;
    }
  }

  @Override
  public void removeFiles(ContainerHandle handle) {
    delegate.removeFiles(handle);
  }

  /** Reports that the kernel has killed a process in a container that keeps running. */
  void killForMemory(Id task) {
    watchers.forEach(watcher -> watcher.onOutOfMemory(task));
  }

  @Override
  public Optional<LogStore> archivedLogs() {
    return Optional.ofNullable(disk);
  }

  @Override
  public Optional<NodeStorage> storage() {
    return Optional.ofNullable(disk);
  }

  @Override
  public Watch watch(Watcher watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  @Override
  public void close() {
    delegate.close();
  }

  private SimulatedRuntime available() throws RuntimeFailure {
    if (unavailable) {
      throw new RuntimeFailure.Unavailable(
          "engine unavailable at simulated://host1: end the simulated outage");
    }
    return delegate;
  }

  private ContainerHandle handle(Id task) {
    return ContainerHandle.of(Objects.requireNonNull(tasks.get(task)));
  }

  private Behavior behavior(ContainerHandle handle) {
    return behaviors.apply(tasks.get(handle.task()));
  }

  private void notifyChanged(Id task) {
    if (!droppingEvents) {
      watchers.forEach(watcher -> watcher.onChanged(task));
    }
  }

  /** Deletes a volume as a user would. */
  void deleteVolume(String name) {
    delegate.deleteVolume(name);
  }

  void scriptCommands(SimulatedRuntime.CommandScript script) {
    delegate.scriptCommands(script);
  }
}
