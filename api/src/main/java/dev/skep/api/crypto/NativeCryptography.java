package dev.skep.api.crypto;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.conscrypt.Conscrypt;
import org.conscrypt.OpenSSLMessageDigestJDK;
import org.conscrypt.OpenSSLSignature;
import org.jspecify.annotations.Nullable;

/**
 * A security provider with BoringSSL's cipher, digest, and signature for the cluster's TLS. The
 * JDK's implementations are fast only with the optimizing compiler, which skep disables.
 *
 * <p>Conscrypt's own provider would also replace the TLS protocol, keys, and certificates. Its TLS
 * ignores the configured cipher suites and selects AES, which is slow for a peer without the
 * library.
 */
public final class NativeCryptography extends Provider {
  private static final long serialVersionUID = 1;

  private static final String CIPHER = "ChaCha20-Poly1305";
  private static final String DIGEST = "SHA-256";

  /** The digest of 4 KiB of zeros, encrypted with a key and a nonce of zeros. */
  private static final String SELF_TEST_DIGEST =
      "91814e922fccf5d07d094c552bc57ebdc130ec447247da5b2611af50f9e4705b";

  /**
   * Loads and tests the library.
   *
   * @throws LinkageError if the library cannot be loaded
   * @throws GeneralSecurityException if it computes a wrong result
   */
  public NativeCryptography() throws GeneralSecurityException {
    super("skep", "1", "Selected algorithms of Conscrypt");
    Conscrypt.checkAvailability();
    add("Cipher", CIPHER, NativeChaCha20::new);
    add("MessageDigest", DIGEST, OpenSSLMessageDigestJDK.SHA256::new);
    add("Signature", "SHA256withECDSA", OpenSSLSignature.SHA256ECDSA::new);
    selfTest();
  }

  private void selfTest() throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(CIPHER, this);
    cipher.init(
        Cipher.ENCRYPT_MODE,
        new SecretKeySpec(new byte[32], "ChaCha20"),
        new IvParameterSpec(new byte[12]));
    // The message is long enough for the code that depends on the processor's vector instructions.
    ByteBuffer message = ByteBuffer.allocate(4096);
    byte[] encrypted = new byte[cipher.getOutputSize(message.remaining())];
    cipher.doFinal(message, ByteBuffer.wrap(encrypted));
    byte[] digest = MessageDigest.getInstance(DIGEST, this).digest(encrypted);
    if (!HexFormat.of().formatHex(digest).equals(SELF_TEST_DIGEST)) {
      throw new GeneralSecurityException("the self-test computed a wrong result");
    }
  }

  private void add(String type, String algorithm, Factory factory) {
    putService(
        new Service(this, type, algorithm, getClass().getName(), null, null) {
          @Override
          public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            return factory.create();
          }
        });
  }

  private interface Factory {
    Object create() throws NoSuchAlgorithmException;
  }
}
