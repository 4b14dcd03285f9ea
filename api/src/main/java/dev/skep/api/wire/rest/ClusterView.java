package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's settings.
 *
 * @param id the cluster ID
 * @param name the cluster name, which is always {@code default}
 * @param labels the cluster's labels
 * @param spec the {@code spec} of the cluster's manifest
 * @param heartbeatPeriod the interval between agent heartbeats, for example {@code 1s}
 * @param missedHeartbeats the number of missed heartbeats after which a node is marked down
 * @param taskHistoryLimit the number of tasks retained per slot; a negative value retains all tasks
 * @param addressPools the CIDR blocks from which network subnets are allocated, in order of use
 * @param subnetSize the prefix length of allocated subnets
 * @param dataPathPort the UDP port for container traffic between nodes
 * @param encryptionPort the UDP port for the traffic of encrypted networks
 * @param encryptNetworks whether all networks are encrypted, regardless of their options
 * @param autoRebalance whether services are rebalanced after a node has joined or returned
 * @param drainTimeout how long a running job can finish before it is evicted, for example {@code
 *     4m}
 * @param autolock whether a manager needs the unlock key after a restart
 * @param certificateExpiry the validity period of node certificates, for example {@code 2160h}
 * @param rootRotationInProgress whether the root CA is being rotated
 * @param usage the cluster's limits and their use, or null except in the response of {@code GET
 *     /cluster}
 * @param version the revision at which the settings were last written
 * @param createdAt the time at which the cluster was created
 * @param updatedAt the commit time of the last update
 */
public record ClusterView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    String heartbeatPeriod,
    int missedHeartbeats,
    int taskHistoryLimit,
    List<String> addressPools,
    int subnetSize,
    int dataPathPort,
    int encryptionPort,
    boolean encryptNetworks,
    boolean autoRebalance,
    String drainTimeout,
    boolean autolock,
    String certificateExpiry,
    boolean rootRotationInProgress,
    @Nullable QuotaView usage,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  public ClusterView {
    labels = WireDefaults.map(labels);
    addressPools = Immutable.list(addressPools);
  }
}
