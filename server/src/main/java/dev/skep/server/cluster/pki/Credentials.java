package dev.skep.server.cluster.pki;

import dev.skep.api.pki.NodeIdentity;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A node's TLS credentials. The key and the certificates are stored in a single file so that they
 * always match.
 *
 * @param key the node's private key
 * @param certificate the node's certificate
 * @param root the cluster's root certificate, which signed the node's certificate
 * @param identity the identity in the certificate subject
 */
public record Credentials(
    PrivateKey key, X509Certificate certificate, X509Certificate root, NodeIdentity identity) {
  private static final double EARLIEST_RENEWAL = 0.5;
  private static final double LATEST_RENEWAL = 0.8;

  /**
   * Creates credentials after verifying the certificate against the root.
   *
   * @throws CertificateException if the certificate was not signed by the root or does not identify
   *     a node
   */
  public static Credentials of(PrivateKey key, X509Certificate certificate, X509Certificate root)
      throws CertificateException {
    try {
      certificate.verify(root.getPublicKey());
    } catch (java.security.GeneralSecurityException e) {
      throw new CertificateException("the node certificate was not signed by the root CA", e);
    }
    return new Credentials(key, certificate, root, NodeIdentity.of(certificate));
  }

  /** Returns the private key and the certificates in PEM format. */
  public String text() {
    return Pem.of(key) + Pem.of(certificate) + Pem.of(root);
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws IllegalArgumentException if the text is invalid; the message does not include the key
   */
  public static Credentials parse(String text) {
    List<X509Certificate> chain = Pem.certificates(text);
    if (chain.size() != 2) {
      throw new IllegalArgumentException("expected 2 certificates, found " + chain.size());
    }
    try {
      return of(Pem.privateKey(text), chain.getFirst(), chain.getLast());
    } catch (CertificateException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /**
   * Returns the time at which to renew the certificate. As in Docker Swarm, this is between 50% and
   * 80% of the validity period, so that the nodes do not all renew at the same time.
   *
   * @param fraction a random value between 0 and 1
   */
  public Instant renewAt(double fraction) {
    Instant notBefore = certificate.getNotBefore().toInstant();
    Duration validity = Duration.between(notBefore, certificate.getNotAfter().toInstant());
    double elapsedFraction = EARLIEST_RENEWAL + (LATEST_RENEWAL - EARLIEST_RENEWAL) * fraction;
    return notBefore.plusSeconds((long) (validity.toSeconds() * elapsedFraction));
  }

  /** Returns a description that contains the node's identity and omits the private key. */
  @Override
  public String toString() {
    return "Credentials[" + identity + "]";
  }
}
