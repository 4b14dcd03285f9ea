package dev.skep.server.cluster.pki;

import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.NodeIdentity;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * A node's TLS credentials. The key and the certificates are stored in a single file so that they
 * always match.
 *
 * @param key the node's private key
 * @param certificate the node's certificate
 * @param root the root certificate that the node trusts
 * @param identity the identity in the certificate subject
 * @param crossCertificates the roots between the certificate and the trusted root in the node's
 *     {@linkplain CertificateChains chain}
 */
public record Credentials(
    PrivateKey key,
    X509Certificate certificate,
    X509Certificate root,
    NodeIdentity identity,
    List<X509Certificate> crossCertificates) {
  private static final double EARLIEST_RENEWAL = 0.5;
  private static final double LATEST_RENEWAL = 0.8;

  public Credentials {
    crossCertificates = List.copyOf(crossCertificates);
  }

  /** Creates credentials for a cluster whose root has never been rotated. */
  public Credentials(
      PrivateKey key, X509Certificate certificate, X509Certificate root, NodeIdentity identity) {
    this(key, certificate, root, identity, List.of());
  }

  /**
   * Creates credentials after verifying the certificate against the root.
   *
   * @throws CertificateException if the certificate was not signed by the root or does not identify
   *     a node
   */
  public static Credentials of(PrivateKey key, X509Certificate certificate, X509Certificate root)
      throws CertificateException {
    return of(key, List.of(certificate, root));
  }

  /**
   * Creates credentials after verifying a {@linkplain #chain chain} against its last certificate.
   *
   * @throws CertificateException if the chain is invalid or does not identify a node
   */
  public static Credentials of(PrivateKey key, List<X509Certificate> chain)
      throws CertificateException {
    if (chain.size() < 2) {
      throw new CertificateException("expected at least 2 certificates, found " + chain.size());
    }
    if (CertificateChains.pathTo(chain.getLast(), chain.subList(0, chain.size() - 1)).isEmpty()) {
      throw new CertificateException("the node certificate was not signed by the root CA");
    }
    return new Credentials(
        key,
        chain.getFirst(),
        chain.getLast(),
        NodeIdentity.of(chain.getFirst()),
        chain.subList(1, chain.size() - 1));
  }

  /** Returns the certificates that the node presents: its own first, and the trusted root last. */
  public List<X509Certificate> chain() {
    return Stream.of(List.of(certificate), crossCertificates, List.of(root))
        .flatMap(List::stream)
        .toList();
  }

  /** Returns the certificate of the root that signed the node's certificate. */
  X509Certificate issuer() {
    return crossCertificates.isEmpty() ? root : crossCertificates.getFirst();
  }

  /** Returns whether the node's certificate has expired at the given time. */
  public boolean isExpired(Instant now) {
    return now.isAfter(certificate.getNotAfter().toInstant());
  }

  /** Returns the private key and the certificates in PEM format. */
  public String text() {
    return Pem.of(key) + Pem.of(chain());
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws IllegalArgumentException if the text is invalid; the message does not include the key
   */
  public static Credentials parse(String text) {
    List<X509Certificate> chain = Pem.certificates(text);
    try {
      return of(Pem.privateKey(text), chain);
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
