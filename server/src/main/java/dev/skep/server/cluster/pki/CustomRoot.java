package dev.skep.server.cluster.pki;

import dev.skep.api.pki.CertificateChains;
import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.time.Duration;
import java.time.Instant;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;

/** Validates a root certificate and key that the user provides for a rotation. */
final class CustomRoot {
  /** Minimum remaining validity of a new root, as in Docker Swarm. */
  private static final Duration MIN_VALIDITY = Duration.ofDays(365);

  /** Index of the {@code keyCertSign} bit in the key usage extension (RFC 5280). */
  private static final int KEY_CERT_SIGN = 5;

  private CustomRoot() {}

  /**
   * Parses a PEM-encoded certificate and key.
   *
   * @throws IllegalArgumentException if they cannot serve as the cluster's root; the message never
   *     contains the key
   */
  static ClusterCa parse(String certificate, String key, Instant now) {
    require(
        !certificate.isBlank(),
        "if a signing CA key is provided, the signing CA cert must also be provided");
    require(!key.isBlank(), "the signing CA key is missing; provide it with --ca-key");
    X509Certificate root = Pem.certificate(certificate);
    require(
        root.getPublicKey() instanceof ECPublicKey,
        "the CA certificate must have an ECDSA key, for example on the P-256 curve");
    boolean[] usage = root.getKeyUsage();
    require(
        CertificateChains.isSignedBy(root, root) && (usage == null || usage[KEY_CERT_SIGN]),
        "the CA certificate must be self-signed and allowed to sign certificates");
    require(
        root.getBasicConstraints() == Integer.MAX_VALUE,
        "the CA certificate must have the basic constraint CA:TRUE without a path length limit");
    require(
        !root.getNotBefore().toInstant().isAfter(now),
        "the CA certificate is not valid until " + root.getNotBefore().toInstant());
    require(
        root.getNotAfter().toInstant().isAfter(now.plus(MIN_VALIDITY)),
        "CA certificate expires too soon; it must be valid for at least another year");
    PrivateKey privateKey = parseKey(key);
    require(matches(privateKey, root), "the CA key does not match the CA certificate");
    return new ClusterCa(root, privateKey);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Parses a key in PKCS #8 or SEC 1 format. OpenSSL writes the curve parameters before it. */
  private static PrivateKey parseKey(String pem) {
    String error = "the CA key must be an unencrypted ECDSA private key in PEM format";
    try (PEMParser parser = new PEMParser(new StringReader(pem))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        Object key = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
        if (key instanceof PrivateKeyInfo info) {
          return EcKeys.privateKey(info.getEncoded());
        }
      }
    } catch (IOException | RuntimeException e) {
      // Drop the cause, because its message could contain a part of the key.
      throw new IllegalArgumentException(error);
    }
    throw new IllegalArgumentException(error);
  }

  private static boolean matches(PrivateKey key, X509Certificate certificate) {
    try {
      Signature signature = Signature.getInstance(ClusterCa.SIGNATURE_ALGORITHM);
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
