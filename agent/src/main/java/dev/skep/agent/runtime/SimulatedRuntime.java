package dev.skep.agent.runtime;

import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Absent;
import dev.skep.agent.task.ObservedContainer.Created;
import dev.skep.agent.task.ObservedContainer.Exited;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.ObservedContainer.Present;
import dev.skep.agent.task.ObservedContainer.Running;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.SlotMounts;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/**
 * A runtime that simulates containers, for development and for running clusters of thousands of
 * nodes on one machine. Every operation succeeds immediately, and a container runs until it is
 * stopped.
 *
 * <p>Containers and volumes live as long as this object, even if the agent that uses it is
 * replaced.
 */
public final class SimulatedRuntime implements ContainerRuntime {
  /** The lowest host port assigned when the published port is 0. */
  private static final int FIRST_EPHEMERAL_PORT = 32_768;

  private static final int SIGTERM_EXIT = 128 + 15;
  private static final int SIGKILL_EXIT = 128 + 9;

  private final Node.Description description;
  private final String epoch = UUID.randomUUID().toString();
  private final Map<Id, Container> containers = new ConcurrentHashMap<>();
  private final List<Watcher> watchers = new CopyOnWriteArrayList<>();
  private final List<Runnable> volumeListeners = new CopyOnWriteArrayList<>();

  /** Whether each named volume stores its data on this node, by name. */
  private final Map<String, Boolean> volumes = new ConcurrentHashMap<>();

  private final Map<String, VolumeStamp> stamps = new ConcurrentHashMap<>();

  private volatile CommandScript script = (_, _) -> 0;

  /** Simulates the commands of hooks and readiness checks. */
  @FunctionalInterface
  public interface CommandScript {
    /** Returns the exit code of a command in a task's container. May block. */
    int run(AssignedTask task, List<String> command) throws RuntimeFailure;
  }

  private record Container(AssignedTask task, Present state) {}

  /**
   * Creates a simulated host.
   *
   * @param description the node description, whose runtime should be {@code simulated}
   */
  public SimulatedRuntime(Node.Description description) {
    this.description = description;
  }

  @Override
  public Node.Description describe() {
    return description;
  }

  @Override
  public void ping() {
    // A simulated runtime has no engine that could fail.
  }

  @Override
  public List<String> foreignClusterAddresses() {
    return List.of();
  }

  @Override
  public Node.Description describeHost() {
    return description;
  }

  /**
   * Returns an epoch that is unique to this object, because simulated containers do not outlive it.
   */
  @Override
  public String epoch() {
    return epoch;
  }

  @Override
  public List<ContainerSummary> list() {
    return containers.values().stream()
        .map(container ->
            new ContainerSummary(ContainerHandle.of(container.task()), phase(container.state())))
        .toList();
  }

  @Override
  public VolumeInventory volumes() {
    Map<Boolean, List<String>> byLocality =
        volumes.keySet().stream().collect(Collectors.partitioningBy(volumes::get));
    return VolumeInventory.of(
            byLocality.getOrDefault(true, List.of()), byLocality.getOrDefault(false, List.of()))
        .withStamps(stamps);
  }

  @Override
  public VolumeInventory volume(String name) {
    return volumes();
  }

  @Override
  public void stampVolume(String name, VolumeStamp stamp) {
    stamps.put(name, stamp);
  }

  /** Deletes a volume along with its stamp, as a user can on a real engine. */
  public void deleteVolume(String name) {
    volumes.remove(name);
    stamps.remove(name);
    volumeListeners.forEach(Runnable::run);
  }

  @Override
  public Watch watchVolumes(Runnable listener) {
    volumeListeners.add(listener);
    return () -> volumeListeners.remove(listener);
  }

  private void createVolumes(AssignedTask task) {
    PlaceholderContext context = task.placeholders(description);
    for (Mount mount : task.spec().container().mounts()) {
      String name = context.expand(mount.source()).orElse("");
      boolean local = VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions());
      if (mount.type() == Mount.Type.VOLUME
          && !name.isEmpty()
          && volumes.putIfAbsent(name, local) == null) {
        volumeListeners.forEach(Runnable::run);
      }
    }
  }

  @Override
  public ObservedContainer observe(ContainerHandle handle) {
    Container container = containers.get(handle.task());
    return container == null ? new Absent() : container.state();
  }

  @Override
  public NetworkResult ensureNetworks(List<Overlay> networks) {
    return NetworkResult.all(networks);
  }

  @Override
  public boolean hasImage(AssignedTask task) {
    return true;
  }

  @Override
  public void pullImage(AssignedTask task, List<RegistryCredentials> credentials) {
    // A simulated container needs no image.
  }

  @Override
  public Optional<ImageStore> images() {
    return Optional.empty();
  }

  @Override
  public ObservedContainer create(AssignedTask task, Map<String, Bytes> payloads) {
    createVolumes(SlotMounts.apply(task, SlotMounts.of(task, List.of())));
    Container created = new Container(task, new Created(containerId(task), ""));
    return containers.computeIfAbsent(task.id(), ignored -> created).state();
  }

  @Override
  public void start(ContainerHandle handle) {
    Container container = containers.get(handle.task());
    if (container == null || !(container.state() instanceof Created)) {
      return;
    }
    containers.replace(
        handle.task(), container, new Container(container.task(), running(container.task())));
    watchers.forEach(watcher -> watcher.onStarted(handle.task()));
  }

  @Override
  public int runHealthCheck(String container, List<String> command) {
    return 0;
  }

  @Override
  public int runHook(String container, LifecycleHook hook) throws RuntimeFailure {
    return run(container, hook.command());
  }

  @Override
  public int runReadinessCheck(String container, ReadinessCheck check) throws RuntimeFailure {
    return run(container, check.command());
  }

  @Override
  public void signal(ContainerHandle handle) {
    stop(handle.task(), SIGTERM_EXIT);
  }

  @Override
  public void kill(ContainerHandle handle) {
    stop(handle.task(), SIGKILL_EXIT);
  }

  @Override
  public void remove(ContainerHandle handle) {
    containers.remove(handle.task());
  }

  @Override
  public void removeFiles(ContainerHandle handle) {
    // A simulated container has no files.
  }

  @Override
  public Watch watch(Watcher watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  @Override
  public void close() {
    watchers.clear();
    volumeListeners.clear();
  }

  /** Sets the results of hooks and readiness checks, which succeed by default. */
  public void scriptCommands(CommandScript commands) {
    script = commands;
  }

  private int run(String id, List<String> command) throws RuntimeFailure {
    for (Container container : containers.values()) {
      if (container.state() instanceof Running running && running.container().equals(id)) {
        return script.run(container.task(), command);
      }
    }
    throw new RuntimeFailure.Rejected("container " + id + " is not running");
  }

  private void stop(Id task, int exitCode) {
    Container container = containers.get(task);
    if (container != null && container.state() instanceof Running running) {
      Exited exited = new Exited(running.container(), exitCode, Health.NONE, "", null);
      containers.replace(task, container, new Container(container.task(), exited));
      watchers.forEach(watcher -> watcher.onChanged(task));
    }
  }

  private static Running running(AssignedTask task) {
    List<HostPort> ports =
        task.hostPorts().stream()
            .map(port ->
                new HostPort(
                    port.protocol(),
                    port.published() == 0
                        ? FIRST_EPHEMERAL_PORT + port.target() % FIRST_EPHEMERAL_PORT
                        : port.published(),
                    port.target()))
            .toList();
    return new Running(containerId(task), 1, Health.NONE, ports);
  }

  private static ContainerSummary.Phase phase(Present state) {
    return switch (state) {
      case Created ignored -> ContainerSummary.Phase.CREATED;
      case Running ignored -> ContainerSummary.Phase.RUNNING;
      case Exited ignored -> ContainerSummary.Phase.EXITED;
    };
  }

  private static String containerId(AssignedTask task) {
    return "simulated-" + task.id();
  }
}
