package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NodeNetworks;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the routed ports on which this node's running tasks do not listen. It reads the socket
 * tables of the tasks and sends no traffic. A port that was open once is not checked again, and no
 * timer runs while there are no routes. Thread-safe.
 */
public final class RoutedPortMonitor {
  /** Time that a running task has to open a port before the port is reported. */
  static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

  static final Duration TICK_INTERVAL = Duration.ofSeconds(1);

  /** Time for which a closed port is checked on every tick. */
  static final Duration STARTUP_PERIOD = Duration.ofSeconds(30);

  /** Interval between the checks of a port after {@link #STARTUP_PERIOD}. */
  static final Duration SLOW_INTERVAL = Duration.ofSeconds(10);

  private final Path proc;
  private final Supplier<Map<Id, Task.Status>> tasks;
  private final InstantSource clock;
  private final BiConsumer<Instant, Runnable> scheduler;
  private final Runnable onChange;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile List<NodeNetworks.Service> routed = List.of();
  private volatile Result result = new Result(List.of(), List.of());

  /** Only accessed by ticks, which never overlap. */
  private Map<Target, Check> checks = Map.of();

  /** The closed ports, and the tasks that have no port whose state is still unknown. */
  private record Result(List<ClosedPort> closed, List<Id> checked) {}

  private record Target(Id service, Id task, int pid, Ipv4 address, int port) {}

  /**
   * The result of the last check of a target.
   *
   * @param next the time of the next check, or {@link Instant#MAX} if the port is open
   * @param problem the entry to report, or null if there is none
   * @param starting whether the port is closed, but the task still has time to open it
   */
  private record Check(
      Instant first, Instant next, @Nullable ClosedPort problem, boolean starting) {}

  /**
   * Creates an idle monitor.
   *
   * @param proc the mount point of the proc file system
   * @param tasks supplies the current statuses of this node's tasks
   * @param scheduler runs a blocking action at a given time
   * @param onChange called when the result of a check changes
   */
  public RoutedPortMonitor(
      Path proc,
      Supplier<Map<Id, Task.Status>> tasks,
      InstantSource clock,
      BiConsumer<Instant, Runnable> scheduler,
      Runnable onChange) {
    this.proc = proc;
    this.tasks = tasks;
    this.clock = clock;
    this.scheduler = scheduler;
    this.onChange = onChange;
  }

  /** Returns a status with the results of the latest check. */
  public NodeNetworkStatus addTo(NodeNetworkStatus status) {
    Result latest = result;
    return status
        .withClosedPorts(latest.closed())
        .withChecksPorts(!routed.isEmpty())
        .withCheckedTasks(latest.checked());
  }

  /** Sets the networks whose routed ports are checked. Does not block. */
  void setNetworks(NodeNetworks networks) {
    routed =
        networks.overlays().stream()
            .filter(NodeNetworks.Overlay::isIngress)
            .flatMap(overlay -> overlay.services().stream())
            .filter(service -> !service.routedPorts().isEmpty())
            .toList();
    schedule();
  }

  private void schedule() {
    if (!(routed.isEmpty() && result.closed().isEmpty()) && scheduled.compareAndSet(false, true)) {
      scheduler.accept(clock.instant().plus(TICK_INTERVAL), this::tick);
    }
  }

  private void tick() {
    try {
      checkAll(clock.instant());
    } finally {
      scheduled.set(false);
      schedule();
    }
  }

  private void checkAll(Instant now) {
    Map<Target, Check> current = new LinkedHashMap<>();
    List<NodeNetworks.Service> services = routed;
    Map<Id, Task.Status> statuses = tasks.get();
    for (Target target : targets(services, statuses)) {
      Check last = checks.getOrDefault(target, new Check(now, now, null, true));
      current.put(target, now.isBefore(last.next()) ? last : check(target, last, now));
    }
    checks = current;
    Map<ClosedPort, List<Id>> problems =
        new TreeMap<>(Comparator.comparing(ClosedPort::service).thenComparingInt(ClosedPort::port));
    current.forEach((target, check) ->
        Optional.ofNullable(check.problem())
            .ifPresent(
                it -> problems.computeIfAbsent(it, _ -> new ArrayList<>()).add(target.task())));
    List<ClosedPort> found =
        problems.entrySet().stream().map(it -> it.getKey().withTasks(it.getValue())).toList();
    Set<Id> starting =
        current.entrySet().stream()
            .filter(it -> it.getValue().starting())
            .map(it -> it.getKey().task())
            .collect(Collectors.toSet());
    List<Id> checked =
        services.stream()
            .flatMap(service -> service.tasks().stream())
            .filter(task ->
                task.state() != NodeNetworks.Backend.State.UNREADY
                    && isRunning(statuses.get(task.id())))
            .map(NodeNetworks.Backend::id)
            .filter(id -> !starting.contains(id))
            .sorted()
            .toList();
    Result next = new Result(found, checked);
    if (!next.equals(result)) {
      result = next;
      onChange.run();
    }
  }

  private static boolean isRunning(Task.@Nullable Status status) {
    return status != null && status.state() == TaskState.RUNNING;
  }

  private static List<Target> targets(
      List<NodeNetworks.Service> services, Map<Id, Task.Status> statuses) {
    List<Target> targets = new ArrayList<>();
    for (NodeNetworks.Service service : services) {
      for (NodeNetworks.Backend task : service.tasks()) {
        int pid = runningPid(statuses.get(task.id()));
        // The advice to change the route's port would break the replicas of a canary's service.
        if (pid > 0
            && service.earlierPortsOf(task).findAny().isEmpty()
            && task.state() != NodeNetworks.Backend.State.UNREADY
            && task.state() != NodeNetworks.Backend.State.DRAINING
            && task.state() != NodeNetworks.Backend.State.CANARY) {
          for (int port : service.routedPorts()) {
            targets.add(new Target(service.id(), task.id(), pid, task.address(), port));
          }
        }
      }
    }
    return targets;
  }

  private static int runningPid(Task.@Nullable Status status) {
    if (status == null || status.state() != TaskState.RUNNING) {
      return 0;
    }
    @Nullable ContainerStatus container = status.container();
    return container == null ? 0 : container.pid();
  }

  private Check check(Target target, Check last, Instant now) {
    Instant first = last.first();
    boolean starting = now.isBefore(first.plus(GRACE_PERIOD));
    Instant next = now.isBefore(first.plus(STARTUP_PERIOD)) ? now : now.plus(SLOW_INTERVAL);
    Optional<List<InetSocketAddress>> sockets =
        TaskListeners.read(proc.resolve(target.pid() + "/net"), target.address());
    if (sockets.isEmpty()) {
      // The process may have just ended, which must not count as an open port.
      return new Check(first, next, last.problem(), starting);
    }
    List<InetAddress> bound =
        sockets.get().stream()
            .filter(socket -> socket.getPort() == target.port())
            .map(InetSocketAddress::getAddress)
            .toList();
    String own = target.address().toString();
    if (bound.stream().anyMatch(ip -> ip.isAnyLocalAddress() || ip.getHostAddress().equals(own))) {
      return new Check(first, Instant.MAX, null, false);
    }
    ClosedPort problem =
        new ClosedPort(
            target.service(),
            target.port(),
            sockets.get().stream().map(InetSocketAddress::getPort).toList(),
            !bound.isEmpty() && bound.stream().allMatch(InetAddress::isLoopbackAddress));
    return new Check(first, next, starting ? null : problem, starting);
  }
}
