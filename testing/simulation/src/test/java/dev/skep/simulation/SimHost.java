package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A simulated machine that runs an engine, an agent and optionally a manager. */
final class SimHost {
  private final SimWorld world;
  private final String name;
  private Node.Description description;
  private final SimEngine engine;
  private final SimWatchdog watchdog;
  private final SimHostPaths hostPaths = new SimHostPaths();
  private Id node;
  private final TreeMap<Id, AssignedTask> cache = new TreeMap<>();
  private boolean member;
  private @Nullable DiskPressure diskPressure;
  private @Nullable NodeNetworkStatus networkStatus;
  private List<String> devices = List.of();
  private boolean up = true;
  private long clockOffset;
  private @Nullable SimProcess agent;
  private @Nullable SimAgent agentState;

  SimHost(SimWorld world, String name, Node.Description description, Id node) {
    this.world = world;
    this.name = name;
    this.description = description;
    this.node = node;
    engine = new SimEngine(world);
    watchdog = new SimWatchdog(world, engine);
  }

  String name() {
    return name;
  }

  Node.Description description() {
    Node.Description current =
        description
            .withVolumes(engine.inventory())
            .withDiskPressure(diskPressure)
            .withNetwork(networkStatus);
    return devices.isEmpty()
        ? current
        : current
            .withGenericResources(Map.of(RuleGenerator.GPU, (long) devices.size()))
            .withNamedResources(Map.of(RuleGenerator.GPU, devices));
  }

  /** Gives the host named generic resources. */
  void installDevices(int count) {
    devices = IntStream.range(0, count).mapToObj(i -> name + "-gpu" + i).toList();
  }

  /** Sets the host's disk pressure, or ends it if the argument is null. */
  void setDiskPressure(@Nullable DiskPressure pressure) {
    diskPressure = pressure;
  }

  /** Changes the machine's CPU and memory capacity. */
  void resize(Node.Description changed) {
    description = changed;
  }

  SimEngine engine() {
    return engine;
  }

  SimHostPaths hostPaths() {
    return hostPaths;
  }

  SimWatchdog watchdog() {
    return watchdog;
  }

  /** Returns the ID of the host's current or most recent node. */
  Id node() {
    return node;
  }

  /**
   * Returns the offset of the host's clock from the simulation's reference clock, in milliseconds.
   * The offset is negative if the host's clock is behind.
   */
  long clockOffset() {
    return clockOffset;
  }

  void setClockOffset(long offsetMillis) {
    clockOffset = offsetMillis;
  }

  boolean isUp() {
    return up;
  }

  /** Returns whether the host considers itself a member of the cluster. */
  boolean isMember() {
    return member;
  }

  /** Returns whether the host is up and its agent is running and not frozen. */
  boolean isAgentResponsive() {
    return up && agent != null && agent.isResponsive();
  }

  boolean hasSession() {
    return isAgentResponsive() && agentState != null && agentState.hasSession();
  }

  /** Sets the status that the current agent process reports. */
  void setNetworkStatus(NodeNetworkStatus status) {
    networkStatus = status;
  }

  boolean hasAgent() {
    return agent != null;
  }

  /** Returns whether the host waits for the registry, for a task or for an update. */
  boolean isPulling() {
    return engine().hasStalledPull() || (agentState != null && agentState.isPulling());
  }

  /** Joins the cluster with the given node ID and starts the agent. */
  void join(Id nodeId) {
    node = nodeId;
    member = true;
    startAgent();
  }

  /**
   * Simulates {@code skep swarm leave} on a worker, which removes all cluster data and containers
   * from the host.
   */
  void leave() {
    stopAgent();
    member = false;
    engine.wipe();
    cache.clear();
    world.trace().log(name, "left the cluster");
  }

  void startAgent() {
    if (up && member && agent == null) {
      SimProcess process = new SimProcess(world.eventQueue());
      agent = process;
      agentState = new SimAgent(world, this, node, process);
      agentState.start();
    }
  }

  void stopAgent() {
    if (agent != null) {
      agent.kill();
      networkStatus = null;
      agent = null;
      agentState = null;
    }
  }

  void freezeAgent(long millis) {
    if (agent != null) {
      agent.freeze(millis);
    }
  }

  /** Lets a running agent announce a departure. See {@link SimAgent#depart}. */
  void depart(Node.Departure.Kind kind, Consumer<Boolean> exit) {
    if (agentState != null) {
      agentState.depart(kind, exit);
    }
  }

  /** Simulates a power failure. */
  void crash(boolean losesContainers) {
    stopAgent();
    up = false;
    engine.crash(losesContainers);
    watchdog.clearLeases();
  }

  /**
   * Powers the host on.
   *
   * @param restoreTasks whether to restart the tasks that are cached on disk before contacting a
   *     manager
   */
  void boot(boolean restoreTasks) {
    up = true;
    if (restoreTasks && engine.isAvailable()) {

      cache.values().stream()
          .filter(task -> task.desired() == TaskState.RUNNING && watchdog.mayStart(task))
          .filter(task -> !task.oneTime() && !task.pinned())
          .forEach(task -> engine.restartAfterCrash(task.id()));
    }
    startAgent();
  }

  /** Stores an assignment in the on-disk cache, which survives a host crash. */
  void cacheTask(AssignedTask task) {
    cache.put(task.id(), task);
  }

  /**
   * Removes a terminated or unassigned task from the cache, so that it is not restarted after a
   * reboot.
   */
  void uncacheTask(Id task) {
    cache.remove(task);
  }
}
