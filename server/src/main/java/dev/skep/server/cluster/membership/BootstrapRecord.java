package dev.skep.server.cluster.membership;

import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.value.SealedValue;
import org.jspecify.annotations.Nullable;

/**
 * The first transaction of a new cluster. It is kept on disk until it is committed, so that the
 * daemon resumes with the same certificate authority, tokens and IDs after a crash. All secrets in
 * it are encrypted.
 *
 * @param transaction the transaction ID, from which the cluster ID is derived
 * @param spec the cluster's settings
 * @param trust the certificate authority and the join secrets
 * @param firstNode the cluster's first node, which is this node
 * @param unlockKey the encrypted unlock key, or null if autolock is off
 */
public record BootstrapRecord(
    Id transaction,
    Cluster.Spec spec,
    Cluster.Trust trust,
    NewNode firstNode,
    @Nullable SealedValue unlockKey) {
  public Id cluster() {
    return NodeAdmission.clusterId(transaction);
  }
}
