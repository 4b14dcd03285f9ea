package dev.skep.server.cluster.pki;

import dev.skep.api.model.Cluster;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.ClusterRoots;
import java.time.Instant;
import java.util.random.RandomGenerator;

/**
 * The keys and certificates for a root rotation.
 *
 * @param rotation the new root and the join secrets that take effect with it
 * @param crossCertificate the PEM-encoded new root, signed by the current signing root
 */
public record NewRoot(Cluster.Rotation rotation, String crossCertificate) {
  /**
   * Creates the successor of a cluster's signing root.
   *
   * @param certificate the user's PEM-encoded root certificate, or empty to generate one
   * @param key the PEM-encoded private key of that certificate, or empty to generate one
   * @param random a cryptographically strong random number generator
   * @throws IllegalArgumentException if the user's certificate or key cannot be used
   */
  public static NewRoot create(
      Cluster.Trust trust,
      String certificate,
      String key,
      EnvelopeCipher cipher,
      Instant now,
      RandomGenerator random) {
    ClusterCa next =
        certificate.isEmpty() && key.isEmpty()
            ? ClusterCa.create(now, random)
            : CustomRoot.parse(certificate, key, now);
    // A key that is used again would make the certificates that it signed earlier valid again.
    if (new ClusterRoots(trust).certificateOf(CaPin.of(next.root())).isPresent()) {
      throw new IllegalArgumentException(
          "the cluster has already used this CA key; create a certificate with a new key");
    }
    return new NewRoot(
        new Cluster.Rotation(
            Pem.of(next.root()),
            cipher.encrypt(Pem.of(next.key())),
            cipher.encrypt(SwarmJoinToken.newSecret(random)),
            cipher.encrypt(SwarmJoinToken.newSecret(random)),
            now),
        Pem.of(ClusterCa.signing(trust, cipher).crossSign(next.root(), random)));
  }
}
