package dev.skep.server.cluster.pki;

import dev.skep.api.pki.UserIdentity;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.HexFormat;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A client certificate for a user whose client cannot send a bearer token, such as the Docker CLI.
 * It is self-signed, so no node can mistake it for a certificate of the cluster's CA, and a CA
 * rotation does not affect it. The token stores its hash and determines when it expires.
 *
 * @param certificate the certificate
 * @param key the certificate's private key, which the cluster does not keep
 */
public record UserCertificate(X509Certificate certificate, PrivateKey key) {
  /** The date that means "no expiration" (RFC 5280, section 4.1.2.5). */
  private static final Instant NO_EXPIRATION = Instant.parse("9999-12-31T23:59:59Z");

  /** Generates a key and a certificate. */
  public static UserCertificate create(UserIdentity identity) {
    KeyPair pair = EcKeys.generate();
    try {
      var signed =
          new JcaX509v3CertificateBuilder(
                  identity.subject(),
                  BigInteger.ONE,
                  Date.from(Instant.EPOCH),
                  Date.from(NO_EXPIRATION),
                  identity.subject(),
                  pair.getPublic())
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(
                  Extension.extendedKeyUsage,
                  false,
                  new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth))
              .build(
                  new JcaContentSignerBuilder(ClusterCa.SIGNATURE_ALGORITHM)
                      .build(pair.getPrivate()));
      return new UserCertificate(
          new JcaX509CertificateConverter().getCertificate(signed), pair.getPrivate());
    } catch (IOException | OperatorCreationException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign the certificate with ECDSA P-256", e);
    }
  }

  /** Returns the SHA-256 hash of a certificate in hexadecimal. */
  public static String hashOf(X509Certificate certificate) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot encode the certificate", e);
    }
  }

  /** Returns a description that omits the private key. */
  @Override
  public String toString() {
    return "UserCertificate[" + certificate.getSubjectX500Principal() + "]";
  }
}
