package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DaemonInfo;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Builds the cluster information in the responses of the Docker API's {@code swarm} and {@code
 * info} endpoints.
 */
public final class ClusterResponse {
  private ClusterResponse() {}

  /**
   * Returns a builder with the cluster's settings. The {@code swarm} endpoint adds the TLS
   * information and the join tokens.
   */
  public static JsonObjectBuilder of(ClusterView cluster) {
    return ObjectResponse.of(
            cluster.id(), cluster.version(), cluster.createdAt(), cluster.updatedAt())
        .put("Spec.Name", Tree.of(cluster.name()))
        .put("Spec.Labels", Tree.ofSortedStringMap(cluster.labels()))
        .put("Spec.Orchestration.TaskHistoryRetentionLimit", Tree.of(cluster.taskHistoryLimit()))
        // Swarm's default Raft settings. Clients read them, but they have no effect in skep.
        .put("Spec.Raft.SnapshotInterval", Tree.of(10_000))
        .put("Spec.Raft.KeepOldSnapshots", Tree.of(0))
        .put("Spec.Raft.LogEntriesForSlowFollowers", Tree.of(500))
        .put("Spec.Raft.ElectionTick", Tree.of(10))
        .put("Spec.Raft.HeartbeatTick", Tree.of(1))
        .put("Spec.Dispatcher.HeartbeatPeriod", nanos(cluster.heartbeatPeriod()))
        .put("Spec.CAConfig.NodeCertExpiry", nanos(cluster.certificateExpiry()))
        .put("Spec.TaskDefaults", new JsonObjectBuilder().build())
        .put("Spec.EncryptionConfig.AutoLockManagers", Tree.of(cluster.autolock()))
        .put("RootRotationInProgress", Tree.of(cluster.rootRotationInProgress()))
        .put("DefaultAddrPool", Tree.ofStrings(cluster.addressPools()))
        .put("SubnetSize", Tree.of(cluster.subnetSize()))
        .put("DataPathPort", Tree.of(cluster.dataPathPort()));
  }

  private static Tree nanos(String duration) {
    return Tree.of(Duration.parse("PT" + duration.toUpperCase(Locale.ROOT)).toNanos());
  }

  /**
   * Returns the Swarm section of the {@code info} response, which describes the node's membership.
   */
  public static Mapping membership(DaemonInfo info) {
    List<Mapping> managers = info.managers().stream().map(ClusterResponse::manager).toList();
    JsonObjectBuilder json =
        new JsonObjectBuilder()
            .put("NodeID", Tree.of(info.nodeId()))
            .put("NodeAddr", Tree.of(info.address()))
            // Swarm clients do not recognize the "loading" state.
            .put(
                "LocalNodeState",
                Tree.of(info.state().equals("loading") ? "pending" : info.state()))
            .put("ControlAvailable", Tree.of(info.controlAvailable()))
            .put("Error", Tree.of(info.error()))
            .put("RemoteManagers", managers.isEmpty() ? Scalar.NULL_VALUE : Tree.of(managers));
    DaemonInfo.ClusterStats stats = info.cluster();
    json.putIfNotEmpty("Nodes", Tree.of(stats == null ? 0 : stats.nodes()))
        .putIfNotEmpty("Managers", Tree.of(stats == null ? 0 : stats.managers()));
    ClusterView settings = info.settings();
    return (settings == null
            ? json.putHidden("Cluster", new JsonObjectBuilder().build())
            : json.put("Cluster", of(settings).build()))
        .build();
  }

  private static Mapping manager(DaemonInfo.Manager manager) {
    return new JsonObjectBuilder()
        .put("NodeID", Tree.of(manager.nodeId()))
        .put("Addr", Tree.of(manager.address()))
        .build();
  }
}
