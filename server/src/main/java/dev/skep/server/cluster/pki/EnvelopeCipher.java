package dev.skep.server.cluster.pki;

import dev.skep.api.Bytes;
import dev.skep.api.value.SealedValue;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.random.RandomGenerator;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts and decrypts values using envelope encryption. Each value is encrypted with its own data
 * key (AES-256-GCM), which is wrapped with the cluster key (also AES-256-GCM, with the nonce
 * prepended). Rotating the cluster key would therefore require rewrapping only the data keys. This
 * class also computes keyed digests of content. Thread-safe.
 */
public final class EnvelopeCipher {
  private static final String CIPHER = "AES/GCM/NoPadding";
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  private final ClusterKey clusterKey;
  private final SecretKey wrappingKey;
  private final SecretKey digestKey;
  private final RandomGenerator random;

  /**
   * @param clusterKey the key from which the wrapping and digest keys are derived
   * @param random a cryptographically secure generator for data keys and nonces
   */
  public EnvelopeCipher(ClusterKey clusterKey, RandomGenerator random) {
    this.clusterKey = clusterKey;
    this.random = random;
    this.wrappingKey = clusterKey.deriveKey("AES", "skep: wrap data keys");
    this.digestKey = clusterKey.deriveKey("HmacSHA256", "skep: digest contents");
  }

  /** Encrypts content. Encrypting the same content twice produces different results. */
  public SealedValue encrypt(Bytes content) {
    byte[] dataKey = random(ClusterKey.KEY_BYTES);
    byte[] wrapNonce = random(NONCE_BYTES);
    byte[] nonce = random(NONCE_BYTES);
    try {
      byte[] wrapped = applyCipher(Cipher.ENCRYPT_MODE, wrappingKey, wrapNonce, dataKey);
      byte[] ciphertext =
          applyCipher(
              Cipher.ENCRYPT_MODE, new SecretKeySpec(dataKey, "AES"), nonce, content.toArray());
      return new SealedValue(
          clusterKey.id(),
          Bytes.of(concat(wrapNonce, wrapped)),
          Bytes.of(nonce),
          Bytes.of(ciphertext));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is not available in this Java runtime", e);
    }
  }

  /** Encrypts a string as UTF-8. */
  public SealedValue encrypt(String text) {
    return encrypt(Bytes.utf8(text));
  }

  /**
   * Decrypts a value.
   *
   * @throws IllegalStateException if the value was encrypted with a different cluster key or has
   *     been modified
   */
  public Bytes decrypt(SealedValue value) {
    if (!value.clusterKey().equals(clusterKey.id())) {
      throw new IllegalStateException(
          "value was encrypted with cluster key "
              + value.clusterKey()
              + ", but this manager has key "
              + clusterKey.id()
              + "; restore the correct key from another manager");
    }
    try {
      byte[] wrapped = value.wrappedKey().toArray();
      byte[] dataKey =
          applyCipher(
              Cipher.DECRYPT_MODE,
              wrappingKey,
              Arrays.copyOf(wrapped, NONCE_BYTES),
              Arrays.copyOfRange(wrapped, NONCE_BYTES, wrapped.length));
      return Bytes.of(
          applyCipher(
              Cipher.DECRYPT_MODE,
              new SecretKeySpec(dataKey, "AES"),
              value.nonce().toArray(),
              value.ciphertext().toArray()));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalStateException(
          "cannot decrypt value: it is corrupt or has been tampered with", e);
    }
  }

  /** Decrypts a value and decodes it as a UTF-8 string. */
  public String decryptString(SealedValue value) {
    return new String(decrypt(value).toArray(), StandardCharsets.UTF_8);
  }

  /**
   * Returns the HMAC-SHA-256 of the content in hexadecimal. Without the cluster key, the digest
   * reveals nothing about the content, even to a brute-force search of short values.
   */
  public String digest(Bytes content) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(digestKey);
      return HexFormat.of().formatHex(mac.doFinal(content.toArray()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HMAC-SHA-256 is not available in this Java runtime", e);
    }
  }

  private byte[] random(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private static byte[] applyCipher(int mode, SecretKey key, byte[] nonce, byte[] input)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(CIPHER);
    cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce));
    return cipher.doFinal(input);
  }

  private static byte[] concat(byte[] first, byte[] second) {
    byte[] result = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, result, first.length, second.length);
    return result;
  }

  /** Returns a description that contains the cluster key's ID and omits the key itself. */
  @Override
  public String toString() {
    return "EnvelopeCipher[" + clusterKey.id() + "]";
  }
}
