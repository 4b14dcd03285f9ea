package dev.skep.server.cluster.membership;

import dev.skep.api.model.Cluster;
import dev.skep.api.value.UnlockKey;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * The keys that a manager has in addition to its credentials.
 *
 * @param clusterKey the key that encrypts the secrets in the cluster state
 * @param unlockKey the key that encrypts the cluster key on disk, or empty if autolock is off
 */
public record ManagerKeys(ClusterKey clusterKey, Optional<UnlockKey> unlockKey) {
  /** Returns the cluster key together with the cluster's current unlock key. */
  public static ManagerKeys of(ClusterKey clusterKey, Cluster cluster) {
    return new ManagerKeys(
        clusterKey,
        Optional.ofNullable(cluster.unlockKey())
            .map(key -> new EnvelopeCipher(clusterKey, new SecureRandom()).decryptString(key))
            .map(UnlockKey::parse));
  }
}
