package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.util.Objects;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequest;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;

/**
 * A node's PKCS #10 certificate signing request (CSR). It contains the public key and proves
 * possession of the private key. All other fields of the request are ignored, because the CA sets
 * them.
 *
 * @param publicKey the node's P-256 public key
 */
public record SigningRequest(PublicKey publicKey) {
  private static final String TYPE = "CERTIFICATE REQUEST";
  private static final int KEY_BITS = 256;

  /** Maximum size of a decoded request. A node's request has about 200 bytes. */
  private static final int MAX_BYTES = 1024;

  /** Creates a PEM-encoded signing request for a key pair. */
  public static String pem(KeyPair pair) {
    try {
      byte[] encoded =
          new JcaPKCS10CertificationRequestBuilder(
                  new X500Principal("CN=skep-node"), pair.getPublic())
              .build(
                  new JcaContentSignerBuilder(ClusterCa.SIGNATURE_ALGORITHM)
                      .build(pair.getPrivate()))
              .getEncoded();
      return Pem.encodeBlock(TYPE, encoded);
    } catch (OperatorCreationException | IOException e) {
      throw new IllegalArgumentException("invalid elliptic curve key pair", e);
    }
  }

  /**
   * Parses a signing request and verifies its signature.
   *
   * @throws IllegalArgumentException if the request is malformed, its signature is invalid, or the
   *     key is not a P-256 key
   */
  public static SigningRequest parse(String pem) {
    byte[] encoded = Pem.requireSingle("request", Pem.decodeBlocks(TYPE, pem));
    if (encoded.length > MAX_BYTES) {
      throw new IllegalArgumentException("the request is larger than " + MAX_BYTES + " bytes");
    }
    try {
      return verify(new JcaPKCS10CertificationRequest(encoded));
    } catch (IOException
        | GeneralSecurityException
        | OperatorCreationException
        | PKCSException
        | RuntimeException e) {
      // Bouncy Castle reports some malformed data with unchecked exceptions.
      throw new IllegalArgumentException(
          Objects.requireNonNullElse(e.getMessage(), "the request is malformed"), e);
    }
  }

  private static SigningRequest verify(JcaPKCS10CertificationRequest request)
      throws GeneralSecurityException, OperatorCreationException, PKCSException {
    PublicKey key = request.getPublicKey();
    if (!(key instanceof ECPublicKey ec)
        || ec.getParams().getCurve().getField().getFieldSize() != KEY_BITS) {
      throw new GeneralSecurityException("the key is not a P-256 key");
    }
    if (!request.isSignatureValid(new JcaContentVerifierProviderBuilder().build(key))) {
      throw new GeneralSecurityException("the request signature does not match its public key");
    }
    return new SigningRequest(key);
  }

  /**
   * Returns the ID of the node that enrolls with this key: the first 128 bits of the key's SHA-256
   * hash. A node that retries enrollment after a lost response therefore gets the same ID, and no
   * client can enroll under the ID of an existing node.
   */
  public Id nodeId() {
    return nodeId(publicKey);
  }

  /** Returns the node ID derived from a public key. */
  public static Id nodeId(PublicKey key) {
    try {
      ByteBuffer digest =
          ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(key.getEncoded()));
      return new Id(digest.getLong(), digest.getLong());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
    }
  }
}
