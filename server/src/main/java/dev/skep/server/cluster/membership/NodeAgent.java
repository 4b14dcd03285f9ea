package dev.skep.server.cluster.membership;

import dev.skep.agent.history.MetricHistory;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.api.Id;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.server.cluster.dispatcher.client.SessionAgent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The agent that runs tasks on this host while it is part of a cluster. */
public interface NodeAgent extends SessionAgent, AutoCloseable {
  /** Creates agents. At most one agent exists at a time. */
  @FunctionalInterface
  interface Factory {
    /**
     * Creates and starts an agent.
     *
     * @param node this node's ID
     * @param assignments the file in which the agent persists its assignments
     * @param dataPath the address to which other nodes send traffic for local containers
     * @param reportsAvailable called when the agent has status updates to report
     */
    NodeAgent start(Id node, Path assignments, DataPath dataPath, Runnable reportsAvailable);
  }

  /**
   * The address for container traffic between nodes.
   *
   * @param address an IP address or hostname
   * @param explicit whether the user specified the address, as the data path address or as the
   *     advertised address; if not, other nodes use the source address of this node's session
   */
  record DataPath(String address, boolean explicit) {}

  /** Returns the meter for the resource usage of this host and its tasks. */
  UsageMeter usage();

  /** Returns this node's past usage and traffic, or empty if the agent records none. */
  default Optional<MetricHistory> history() {
    return Optional.empty();
  }

  /** Returns how full this node's disks are, without measuring the files on them. */
  default List<DiskUsageView.Disk> disks() {
    return List.of();
  }

  /** Measures what uses this node's disks. The stage completes within about eight seconds. */
  default CompletionStage<DiskUsageView> diskUsage() {
    return CompletableFuture.completedStage(DiskUsageView.unavailable(""));
  }

  /** Returns the space for further images, or empty if it is unknown or not limited. */
  default Optional<ImageSpaceView> imageSpace() {
    return Optional.empty();
  }

  /** Returns the logs of removed containers, or empty if the runtime archives none. */
  default Optional<LogArchive> logArchive() {
    return Optional.empty();
  }

  /** Returns what adds the log of a stopped task to the {@link #logArchive}. */
  default LogArchiver logArchiver() {
    return LogArchiver.NONE;
  }

  /** Returns the traffic of this node's proxy, or empty if it has none. */
  default Optional<ProxyTraffic> traffic() {
    return Optional.empty();
  }

  /** Probes the paths to all other nodes. The stage completes within about six seconds. */
  CompletionStage<NetworkProbeView> probePeers();

  /**
   * Stops all tasks before this node leaves the cluster, and blocks until they have stopped.
   *
   * @param timeout the maximum time to wait; tasks that have not stopped by then are left running
   * @return whether all tasks stopped
   */
  boolean drain(Duration timeout);

  /** Lets other nodes take this node's floating addresses. Blocks for at most six seconds. */
  default void handOverAddresses() {}

  /** Returns the names of the pinned tasks that wait for a manager after a reboot. */
  default List<String> waitingPinnedTasks() {
    return List.of();
  }

  /** Starts the {@link #waitingPinnedTasks} without a manager, and returns their names. */
  default List<String> startPinnedTasks() {
    return List.of();
  }

  /** Stops the agent. Its tasks keep running. */
  @Override
  void close();
}
