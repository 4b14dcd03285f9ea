package dev.skep.api.value;

import dev.skep.api.Bytes;
import java.util.Base64;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * The key that unlocks a manager after a restart when autolock is on. It uses Docker Swarm's
 * format: {@code SWMKEY-1-}, followed by the secret in base64 without padding. {@link #toString}
 * omits the secret.
 *
 * @param secret 32 uniformly random bytes
 */
public record UnlockKey(Bytes secret) {
  private static final int SECRET_BYTES = 32;
  private static final String PREFIX = "SWMKEY-1-";
  private static final Pattern FORMAT = Pattern.compile(PREFIX + "[A-Za-z0-9+/]{43}");

  /**
   * Generates a new key.
   *
   * @param random a cryptographically secure random number generator
   */
  public static UnlockKey generate(RandomGenerator random) {
    byte[] secret = new byte[SECRET_BYTES];
    random.nextBytes(secret);
    return new UnlockKey(Bytes.of(secret));
  }

  /**
   * Parses the output of {@link #text}, ignoring surrounding whitespace.
   *
   * @throws IllegalArgumentException with Docker Swarm's message if the key is malformed
   */
  public static UnlockKey parse(String text) {
    String key = text.strip();
    if (!FORMAT.matcher(key).matches()) {
      throw new IllegalArgumentException("invalid key string");
    }
    return new UnlockKey(Bytes.of(Base64.getDecoder().decode(key.substring(PREFIX.length()))));
  }

  /** Returns the key, including the secret, in the form that users copy. */
  public String text() {
    return PREFIX + Base64.getEncoder().withoutPadding().encodeToString(secret.toArray());
  }
}
