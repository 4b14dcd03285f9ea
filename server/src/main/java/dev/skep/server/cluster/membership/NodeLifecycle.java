package dev.skep.server.cluster.membership;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.history.MetricHistory;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Backup;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The cluster membership operations that the APIs can perform on this node. Implementations are
 * thread-safe and non-blocking. Expected errors fail the returned stage with a {@link
 * LifecycleException}.
 */
public interface NodeLifecycle {
  /** Returns the current status of this node. */
  NodeInfo info();

  /** Returns the audit log of this node, which does not depend on its membership. */
  AuditLog auditLog();

  /**
   * Creates a cluster with this node as its first manager.
   *
   * @return this node's ID
   */
  CompletionStage<Id> init(InitRequest request);

  /**
   * Joins an existing cluster in the role that the token grants. After 20 seconds, as in Docker
   * Swarm, the stage fails with {@link LifecycleException.Reason#TIMEOUT} while the attempt
   * continues in the background. Use {@link #info()} to check the result.
   *
   * @return the role in which the node joined
   */
  CompletionStage<Node.Role> join(JoinRequest request);

  /**
   * Leaves the cluster. A manager first leaves the Raft cluster. The agent then stops its tasks,
   * and the membership data is deleted.
   *
   * @param force whether to leave even if this breaks quorum or removes the last manager
   */
  CompletionStage<Void> leave(boolean force);

  /** Returns the latest cluster state with its key. Available only on managers with a quorum. */
  CompletionStage<Backup> backup();

  /**
   * Starts a cluster from a backup, with this node as its only manager. After a failure, the node
   * is still not part of a cluster.
   *
   * @return this node's ID
   */
  CompletionStage<Id> restore(Backup backup, RestoreRequest request);

  /**
   * Replaces this node's addresses, the manager addresses that it knows, or both. Tasks keep
   * running. Nothing changes unless a manager accepts this node.
   */
  CompletionStage<Void> reconnect(SwarmReconnectRequest request);

  /** Returns the names of the pinned tasks that wait for a leader after a reboot of this host. */
  default List<String> waitingPinnedTasks() {
    return List.of();
  }

  /** Starts the {@link #waitingPinnedTasks} without a leader, and returns their names. */
  default List<String> startPinnedTasks() {
    return List.of();
  }

  /**
   * Unlocks a locked manager and starts it. The stage completes when the manager is up to date, or
   * after 10 seconds, because the other managers may still be locked. Wrong keys are rate-limited.
   */
  CompletionStage<Void> unlock(UnlockKey key);

  /**
   * Completes when this manager's key files match the autolock setting in its cluster state.
   * Managers also update their files in the background. Available only on managers.
   */
  CompletionStage<Void> updateKeyFiles();

  /** Returns the join token for a role. Available only on managers. */
  CompletionStage<String> joinToken(Node.Role role);

  /**
   * Makes this node accept expired certificates for a limited time, from managers and from members
   * that request a renewal. This does not require a quorum. May block briefly.
   *
   * @throws LifecycleException {@link LifecycleException#notInCluster} if the node is not part of a
   *     cluster
   */
  void acceptExpiredCertificates(Duration duration);

  /**
   * Returns the meter for the resource usage of this node and its tasks.
   *
   * @throws LifecycleException {@link LifecycleException#notInCluster} if the node is not part of a
   *     cluster
   */
  UsageMeter usage();

  /** Returns this node's past usage and traffic, or empty if its agent records none. */
  Optional<MetricHistory> history();

  /** Returns how full this node's disks are, without measuring the files on them. */
  List<DiskUsageView.Disk> disks();

  /** Measures what uses this node's disks. The stage completes within about eight seconds. */
  CompletionStage<DiskUsageView> diskUsage();

  /**
   * Returns the logs of this node's removed containers, or empty if its runtime archives none.
   *
   * @throws LifecycleException {@link LifecycleException#notInCluster} if the node is not part of a
   *     cluster
   */
  Optional<LogArchive> logArchive();

  /** Returns what adds the log of a stopped task to the {@link #logArchive}, if there is one. */
  default LogArchiver logArchiver() {
    return LogArchiver.NONE;
  }

  /** Returns the traffic of this node's proxy, or empty if it has none. */
  Optional<ProxyTraffic> traffic();

  /** Returns this manager's autoscaling status for a service, which only the leader has. */
  Optional<AutoscaleView> autoscaleStatus(Id service);

  /** Returns the recent traffic of the routes, which only the leader knows. */
  RouteTrafficView routeTraffic();

  /** Returns the status of the move with the given first volume, which only the leader has. */
  Optional<VolumeView.MoveStatus> moveStatus(String volume);

  /**
   * Returns this node's disk usage and certificates. May block briefly.
   *
   * @throws LifecycleException {@link LifecycleException#notInCluster} if the node is not part of a
   *     cluster
   */
  NodeStatusView localStatus();

  /**
   * Probes the paths to all other nodes. The stage completes within about six seconds.
   *
   * @throws LifecycleException {@link LifecycleException#notInCluster} if the node is not part of a
   *     cluster
   */
  CompletionStage<NetworkProbeView> probePeers();

  /**
   * Returns the interface for reading and modifying the cluster state. Available only on managers.
   *
   * @throws LifecycleException {@link LifecycleException#notInCluster}, {@link
   *     LifecycleException#notManager} or {@link LifecycleException#loading} if the node is not a
   *     ready manager
   * @throws dev.skep.api.store.StoreException.NoQuorum if the manager started without a quorum
   */
  ClusterAccess cluster();

  /**
   * Returns the tunnels to other nodes. Available only on managers.
   *
   * @throws RuntimeException under the same conditions as {@link #cluster}
   */
  NodeTunnels tunnels();

  /**
   * Returns the issuer of data tickets, which throws under the same conditions as {@link #cluster}.
   */
  DataTickets dataTickets();

  /** Returns this node's connector, which fails while the node is not part of a cluster. */
  DataConnector dataConnector();
}
