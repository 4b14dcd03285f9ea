package dev.skep.api.pki;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * Verifies the certificate chains that nodes present. A chain starts with the node certificate. It
 * continues with the cluster's roots, newest first, each of which is cross-signed by the root that
 * it replaced. It ends with the root that the node trusts.
 */
public final class CertificateChains {
  /** Maximum number of certificates in a chain. The JDK rejects longer chains from TLS clients. */
  public static final int MAX_LENGTH = 8;

  private CertificateChains() {}

  /**
   * Returns the start of a chain, up to and including the certificate that a root signed. Validity
   * periods are not checked.
   *
   * @return empty if the chain does not lead to the root
   */
  public static Optional<List<X509Certificate>> pathTo(
      X509Certificate root, List<X509Certificate> chain) {
    int last = 0;
    while (last < chain.size() && !isSignedBy(chain.get(last), root)) {
      last++;
    }
    if (last == chain.size()) {
      return Optional.empty();
    }
    // Verify from the root downward, so that only keys that are already trusted are used.
    for (int i = last; i > 0; i--) {
      boolean isCa = chain.get(i).getBasicConstraints() >= 0;
      if (!isCa || !isSignedBy(chain.get(i - 1), chain.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(chain.subList(0, last + 1));
  }

  /** Returns whether a certificate names the issuer and was signed with the issuer's key. */
  public static boolean isSignedBy(X509Certificate certificate, X509Certificate issuer) {
    try {
      certificate.verify(issuer.getPublicKey());
      return certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal());
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Parses a PEM-encoded certificate, or returns empty if it is invalid. */
  public static Optional<X509Certificate> parse(String pem) {
    try {
      return Optional.of(
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(
                      new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII))));
    } catch (CertificateException e) {
      return Optional.empty();
    }
  }
}
