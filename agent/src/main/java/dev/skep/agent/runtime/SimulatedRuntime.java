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
import dev.skep.api.model.Node;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A runtime that simulates containers, for development and for running clusters of thousands of
 * nodes on one machine. Every operation succeeds immediately unless the task's {@link Behavior}
 * specifies otherwise. A container runs until it is stopped or a fault injection method terminates
 * it.
 *
 * <p>Containers live as long as this object, even if the agent that uses it is replaced.
 */
public final class SimulatedRuntime implements ContainerRuntime {
  /** The lowest host port assigned when the published port is 0. */
  private static final int FIRST_EPHEMERAL_PORT = 32_768;

  private static final int SIGTERM_EXIT = 128 + 15;
  private static final int SIGKILL_EXIT = 128 + 9;

  private final Node.Description description;
  private final Function<AssignedTask, Behavior> behaviors;
  private final String epoch = UUID.randomUUID().toString();
  private final Map<Id, Container> containers = new ConcurrentHashMap<>();
  private volatile Map<Id, String> delayed = Map.of();
  private final List<Watcher> watchers = new CopyOnWriteArrayList<>();
  private volatile boolean unavailable;
  private volatile boolean droppingEvents;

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

  private record Container(
      ContainerHandle handle, AssignedTask task, Behavior behavior, Present state) {
    Container(AssignedTask task, Behavior behavior, Present state) {
      this(ContainerHandle.of(task), task, behavior, state);
    }

    Container withState(Present newState) {
      return new Container(handle, task, behavior, newState);
    }
  }

  /** Creates a host on which all containers have the default behavior. */
  public SimulatedRuntime(Node.Description description) {
    this(description, task -> Behavior.DEFAULT);
  }

  /**
   * Creates a simulated host.
   *
   * @param description the node description, whose runtime should be {@code simulated}
   * @param behaviors returns the behavior of each task's container
   */
  public SimulatedRuntime(
      Node.Description description, Function<AssignedTask, Behavior> behaviors) {
    this.description = description;
    this.behaviors = behaviors;
  }

  /** Returns a node description for a simulated host. */
  public static Node.Description host(
      String hostname, long nanoCpus, long memoryBytes, String skepVersion) {
    return new Node.Description(
        hostname,
        "linux",
        "x86_64",
        nanoCpus,
        memoryBytes,
        Map.of(),
        "",
        Map.of(),
        List.of("Log/json-file", "Network/bridge", "Network/overlay", "Volume/local"),
        "simulated",
        skepVersion,
        "",
        List.of());
  }

  /** Simulates a task's container exiting on its own. */
  public void exit(Id task, int exitCode) {
    update(task, container -> container.withState(exited(container, exitCode)));
  }

  /** Sets the health check result of a running container. */
  public void health(Id task, Health result) {
    update(
        task,
        container ->
            container.state() instanceof Running running
                ? container.withState(
                    new Running(running.container(), running.pid(), result, running.ports()))
                : container);
  }

  /** Simulates another client removing a task's container. */
  public void removeExternally(Id task) {
    containers.remove(task);
    watchers.forEach(watcher -> watcher.onChanged(task));
  }

  /** Starts or ends a simulated engine outage. Containers keep running during the outage. */
  public void setOutage(boolean enabled) {
    unavailable = enabled;
    if (!enabled) {
      watchers.forEach(Watcher::onEventsLost);
    }
  }

  /**
   * Starts or stops dropping events. When delivery resumes, watchers are notified that events were
   * lost.
   */
  public void setDropEvents(boolean enabled) {
    droppingEvents = enabled;
    if (!enabled) {
      watchers.forEach(Watcher::onEventsLost);
    }
  }

  /** Simulates another client restarting a running container, which gives it a new process ID. */
  public void restart(Id task) {
    update(
        task,
        container ->
            container.state() instanceof Running running
                ? container.withState(
                    new Running(
                        running.container(), running.pid() + 1, running.health(), running.ports()))
                : container);
  }

  /**
   * Adds a running container without an assignment, such as one left over from an earlier cluster
   * membership.
   */
  public void addOrphan(AssignedTask task) {
    containers.put(
        task.id(), new Container(task, behaviors.apply(task), running(task, Health.NONE)));
  }

  @Override
  public Node.Description describe() throws RuntimeFailure {
    checkAvailable();
    return description;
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
  public List<ContainerSummary> list() throws RuntimeFailure {
    checkAvailable();
    return containers.values().stream()
        .map(container -> new ContainerSummary(container.handle(), phase(container.state())))
        .toList();
  }

  @Override
  public ObservedContainer observe(ContainerHandle handle) throws RuntimeFailure {
    checkAvailable();
    Container container = containers.get(handle.task());
    return container == null ? new Absent() : container.state();
  }

  @Override
  public NetworkResult ensureNetworks(List<Overlay> networks) throws RuntimeFailure {
    checkAvailable();
    return new NetworkResult(
        networks.stream().filter(network -> !delayed.containsKey(network.id())).toList(), delayed);
  }

  /** Simulates a temporary failure to create the given networks, with the given reasons. */
  public void delayNetworks(Map<Id, String> networks) {
    delayed = Map.copyOf(networks);
  }

  @Override
  public boolean hasImage(AssignedTask task) throws RuntimeFailure {
    checkAvailable();
    return !behaviors.apply(task).endlessPull();
  }

  @Override
  public void pullImage(AssignedTask task, Optional<Bytes> credentials)
      throws RuntimeFailure, InterruptedException {
    checkAvailable();
    new CountDownLatch(1).await();
  }

  @Override
  public Optional<ImageStore> images() {
    return Optional.empty();
  }

  @Override
  public ObservedContainer create(AssignedTask task, Map<String, Bytes> payloads)
      throws RuntimeFailure {
    checkAvailable();
    Behavior behavior = behaviors.apply(task);
    if (!behavior.createError().isEmpty()) {
      throw new RuntimeFailure.Rejected(behavior.createError());
    }
    if (behavior.endlessPull()) {
      throw new RuntimeFailure.Rejected("No such image: " + task.spec().container().image());
    }
    Container created = new Container(task, behavior, new Created(containerId(task), ""));
    return containers.computeIfAbsent(task.id(), ignored -> created).state();
  }

  @Override
  public void start(ContainerHandle handle) throws RuntimeFailure {
    checkAvailable();
    Container container = containers.get(handle.task());
    if (container == null || !(container.state() instanceof Created)) {
      return;
    }
    if (!container.behavior().startError().isEmpty()) {
      throw new RuntimeFailure.Rejected(container.behavior().startError());
    }
    Health health = container.behavior().healthCheck() ? Health.STARTING : Health.NONE;
    containers.computeIfPresent(
        handle.task(), (id, created) -> created.withState(running(created.task(), health)));
    watchers.forEach(watcher -> watcher.onStarted(handle.task()));
  }

  @Override
  public void signal(ContainerHandle handle) throws RuntimeFailure {
    checkAvailable();
    update(
        handle.task(),
        container ->
            container.behavior().ignoresStopSignal()
                ? container
                : container.withState(exited(container, SIGTERM_EXIT)));
  }

  @Override
  public void kill(ContainerHandle handle) throws RuntimeFailure {
    checkAvailable();
    update(handle.task(), container -> container.withState(exited(container, SIGKILL_EXIT)));
  }

  @Override
  public void remove(ContainerHandle handle) throws RuntimeFailure {
    checkAvailable();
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
  }

  private void checkAvailable() throws RuntimeFailure {
    if (unavailable) {
      throw new RuntimeFailure.Unavailable(
          "engine unavailable at simulated://"
              + description.hostname()
              + ": end the simulated outage");
    }
  }

  private void update(Id task, UnaryOperator<Container> change) {
    if (containers.computeIfPresent(task, (id, container) -> change.apply(container)) != null
        && !droppingEvents) {
      watchers.forEach(watcher -> watcher.onChanged(task));
    }
  }

  private static Running running(AssignedTask task, Health health) {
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
    return new Running(containerId(task), 1, health, ports);
  }

  private static Present exited(Container container, int exitCode) {
    return container.state() instanceof Running running
        ? new Exited(running.container(), exitCode, running.health(), "", null)
        : container.state();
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
