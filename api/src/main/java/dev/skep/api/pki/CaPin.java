package dev.skep.api.pki;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/**
 * Identifies a certificate authority (CA) by the digest of its public key. A pin remains usable
 * after a CA rotation, as long as the managers present a chain that leads to the pinned key.
 */
public final class CaPin {
  private static final int LENGTH = 50;

  private CaPin() {}

  /** Returns the SHA-256 digest of a CA's public key in base 36, padded to 50 characters. */
  public static String of(X509Certificate ca) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(ca.getPublicKey().getEncoded());
      String digits = new BigInteger(1, digest).toString(Character.MAX_RADIX);
      return "0".repeat(LENGTH - digits.length()) + digits;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
    }
  }

  /**
   * Returns the CA certificate in a server's chain that has the pinned key. The caller must verify
   * the chain against it.
   *
   * @throws CertificateException if there is no such certificate
   */
  static X509Certificate find(X509Certificate[] chain, String pin) throws CertificateException {
    for (int i = 1; i < chain.length; i++) {
      if (of(chain[i]).equals(pin)) {
        return chain[i];
      }
    }
    throw new MismatchException();
  }

  /** Thrown if a server's certificate chain does not contain the pinned key. */
  public static final class MismatchException extends CertificateException {
    private static final long serialVersionUID = 1L;

    private MismatchException() {
      super(
          "the server's CA does not match the token, which belongs to another cluster or predates"
              + " its last five CA rotations; check the address and the token");
    }
  }
}
