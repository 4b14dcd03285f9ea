package dev.skep.server.cluster.pki;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.value.UnlockKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.random.RandomGenerator;
import javax.crypto.KDF;
import javax.crypto.SecretKey;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The key that wraps the data keys of all encrypted values in the cluster. Every manager stores it
 * in its data directory, and a joining manager receives it in the enrollment response. It is never
 * used directly: a separate key is derived from it for each purpose (HKDF, RFC 5869).
 *
 * @param id identifies the key that a value was encrypted with
 * @param secret {@link #KEY_BYTES} uniformly random bytes
 */
public record ClusterKey(Id id, Bytes secret) {
  /** The key length in bytes, as required for AES-256. */
  public static final int KEY_BYTES = 32;

  public ClusterKey {
    if (secret.length() != KEY_BYTES) {
      throw new IllegalArgumentException(
          "a cluster key must be " + KEY_BYTES + " bytes, not " + secret.length());
    }
  }

  /**
   * Generates a new key.
   *
   * @param random a cryptographically secure random number generator
   */
  public static ClusterKey generate(RandomGenerator random) {
    byte[] secret = new byte[KEY_BYTES];
    random.nextBytes(secret);
    return new ClusterKey(Id.random(random), Bytes.of(secret));
  }

  /**
   * Returns an unlock key in the form that {@link EnvelopeCipher} uses. Its ID is derived from the
   * secret, which distinguishes a wrong unlock key from corrupt data.
   */
  public static ClusterKey of(UnlockKey unlockKey) {
    ClusterKey unnamed = new ClusterKey(new Id(0, 0), unlockKey.secret());
    ByteBuffer id =
        ByteBuffer.wrap(unnamed.deriveKey("Generic", "skep: unlock key ID").getEncoded());
    return new ClusterKey(new Id(id.getLong(), id.getLong()), unlockKey.secret());
  }

  /** Derives a separate key for the given purpose. */
  SecretKey deriveKey(String algorithm, String purpose) {
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveKey(
              algorithm,
              HKDFParameterSpec.ofExtract()
                  .addIKM(new SecretKeySpec(secret.toArray(), "Generic"))
                  .thenExpand(purpose.getBytes(StandardCharsets.UTF_8), KEY_BYTES));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HKDF-SHA256 is not available in this Java runtime", e);
    }
  }

  /**
   * Returns the serialized form used in files and enrollment responses: the ID, followed by the
   * secret in base64.
   */
  public String text() {
    return id + " " + Base64.getEncoder().encodeToString(secret.toArray());
  }

  /**
   * Parses the output of {@link #text()}.
   *
   * @throws IllegalArgumentException if the string is not a valid key; the message does not include
   *     the string
   */
  public static ClusterKey parse(String text) {
    int space = text.indexOf(' ');
    if (space != Id.TEXT_LENGTH) {
      throw new IllegalArgumentException("expected an ID and a secret");
    }
    try {
      return new ClusterKey(
          Id.parse(text.substring(0, space)),
          Bytes.of(Base64.getDecoder().decode(text.substring(space + 1))));
    } catch (IllegalArgumentException e) {
      // Omit the cause, because its message may contain part of the key.
      throw new IllegalArgumentException("malformed ID or secret");
    }
  }

  /** Returns a description that contains the key's ID and omits the secret. */
  @Override
  public String toString() {
    return "ClusterKey[" + id + "]";
  }
}
