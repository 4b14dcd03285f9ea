package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a daemon. Every node serves this information.
 *
 * @param version the daemon version
 * @param state the node's membership state: {@code inactive}, {@code pending}, {@code locked},
 *     {@code loading}, {@code active}, or {@code error}; a manager is {@code loading} until it has
 *     loaded the cluster state
 * @param nodeId this node's ID, or empty if it is not in a cluster
 * @param clusterId the cluster ID, or empty if this node is not in a cluster
 * @param role the node's role, which is worker or manager, or empty if this node is not in a
 *     cluster
 * @param address this node's advertised address, or empty if it is not in a cluster
 * @param controlAvailable whether this node is a running manager that serves the cluster state
 * @param leader whether this node is the leader
 * @param error the error from the last attempt to join or rejoin the cluster, or empty if there was
 *     none
 * @param managers the managers known to this node
 * @param host the host's resources and software versions
 * @param engineError the reason why the container engine is unavailable, or empty if it is
 *     available
 * @param cluster cluster statistics, or null if this node does not serve the cluster state
 * @param settings the cluster's settings, or null if this node does not serve the cluster state
 * @param raft the Raft timing settings, or null if this node does not serve the cluster state
 * @param alarms the alarms raised by this manager and by the managers that it is in contact with;
 *     empty on workers
 * @param waitingPinnedTasks the names of the tasks that this node has not restarted after a reboot,
 *     because they use pinned volumes and no leader is reachable
 */
public record DaemonInfo(
    String version,
    String state,
    String nodeId,
    String clusterId,
    String role,
    String address,
    boolean controlAvailable,
    boolean leader,
    String error,
    List<Manager> managers,
    HostView host,
    String engineError,
    @Nullable ClusterStats cluster,
    @Nullable ClusterView settings,
    @Nullable Raft raft,
    List<Alarm> alarms,
    List<String> waitingPinnedTasks) {
  public DaemonInfo {
    managers = Immutable.list(managers);
    alarms = Immutable.list(alarms);
    waitingPinnedTasks = Immutable.list(waitingPinnedTasks);
  }

  /** Returns why the given pinned tasks wait, and how to start them. */
  public static String describeWaitingTasks(List<String> tasks) {
    return "this node has reached no leader since it booted, so it cannot know whether its volumes are current, and has not restarted "
        + String.join(", ", tasks)
        + "; restore the connection to the managers, or run 'skep node start-pinned' on this node";
  }

  /**
   * A condition that prevents a manager from working and requires operator action.
   *
   * @param nodeId the manager's node ID
   * @param hostname the manager's hostname
   * @param message a description of the problem and how to fix it
   */
  public record Alarm(String nodeId, String hostname, String message) {}

  /** A manager's node ID and API address. */
  public record Manager(String nodeId, String address) {}

  /**
   * Raft timing settings.
   *
   * @param heartbeatInterval the interval between the leader's heartbeats, for example {@code
   *     150ms}
   * @param electionTimeout how long followers wait without a heartbeat before they start an
   *     election
   */
  public record Raft(String heartbeatInterval, String electionTimeout) {}

  /**
   * Cluster statistics, including object counts.
   *
   * @param revision the latest revision applied on this manager
   * @param term the term of the leader that wrote the latest revision
   * @param featureLevel the cluster's feature level
   */
  public record ClusterStats(
      long revision,
      long term,
      int nodes,
      int managers,
      int stacks,
      int services,
      int tasks,
      int featureLevel) {}
}
