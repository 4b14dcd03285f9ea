package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Limits the expired certificates that a recovery accepts. Without this limit, any key that a node
 * has ever had would be usable again, for example one from an old disk image.
 */
public final class ExpiredCertificates {
  private ExpiredCertificates() {}

  /** Returns whether a certificate has expired by the system clock, which handshakes also use. */
  public static boolean isExpired(X509Certificate certificate) {
    return Instant.now().isAfter(certificate.getNotAfter().toInstant());
  }

  /**
   * Returns whether a certificate has expired, and its node has since used a newer one.
   *
   * @param latestValidFrom the start of the validity period of the certificate with which the node
   *     last connected, or null if it has never connected
   */
  public static boolean isReplaced(X509Certificate certificate, @Nullable Instant latestValidFrom) {
    return latestValidFrom != null
        && isExpired(certificate)
        && certificate.getNotBefore().toInstant().isBefore(latestValidFrom);
  }

  /** Returns the error for an expired certificate whose holder may not act as a manager. */
  public static CertificateException notLatest(Id node) {
    return new CertificateException(
        "the expired certificate of node " + node + " is not the latest one of a known manager");
  }
}
