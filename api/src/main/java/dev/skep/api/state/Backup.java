package dev.skep.api.state;

import dev.skep.api.model.Cluster;
import java.time.Instant;

/**
 * The content of a backup: everything that a new manager needs to continue a cluster.
 *
 * @param createdAt the time at which the backup was created
 * @param skepVersion the version of the manager that created the backup
 * @param clusterKey the serialized key that decrypts the secrets and the CA key in the state
 * @param state the cluster state at one revision
 */
public record Backup(Instant createdAt, String skepVersion, String clusterKey, ClusterState state) {
  public Backup {
    if (state.cluster().isEmpty()) {
      throw new IllegalArgumentException("the state contains no cluster");
    }
  }

  /** Returns the cluster resource. */
  public Cluster cluster() {
    return state.cluster().orElseThrow();
  }

  /** Returns a description that omits the cluster key. */
  @Override
  public String toString() {
    return "Backup[" + createdAt + ", " + state + "]";
  }
}
