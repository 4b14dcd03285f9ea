package dev.skep.api.value;

import dev.skep.api.Id;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The credential of a remote client, in the format {@code SKEPTKN-1-<50 characters>-<25
 * characters>}. Clients send it in the header {@code Authorization: Bearer}.
 *
 * @param caPin identifies the cluster's certificate authority, so that a client can verify a
 *     manager before it sends the token; see {@code dev.skep.api.pki.CaPin}
 * @param secret 128 random bits in base 36
 */
public record AccessToken(String caPin, String secret) {
  private static final String PREFIX = "SKEPTKN-1-";
  private static final Pattern FORMAT = Pattern.compile(PREFIX + "([0-9a-z]{50})-([0-9a-z]{25})");

  /**
   * Generates a token.
   *
   * @param random a cryptographically strong random number generator
   */
  public static AccessToken generate(String caPin, RandomGenerator random) {
    return new AccessToken(caPin, Id.random(random).toString());
  }

  /**
   * Parses a token, ignoring surrounding whitespace.
   *
   * @throws IllegalArgumentException if the token is malformed; the message does not include it
   */
  public static AccessToken parse(String text) {
    String stripped = text.strip();
    Matcher parts = FORMAT.matcher(stripped);
    if (parts.matches()) {
      return new AccessToken(parts.group(1), parts.group(2));
    }
    throw new IllegalArgumentException(
        stripped.startsWith("SWMTKN-")
            ? "malformed token: this is a join token for nodes; create an access token with 'skep"
                + " token create'"
            : "malformed token: expected "
                + PREFIX
                + " and 76 more characters; check that you copied the whole token");
  }

  /**
   * Removes the tokens from a string, such as an error that quotes a misplaced argument. A
   * truncated token is removed too.
   */
  public static String redact(String text) {
    return text.contains(PREFIX) ? text.replaceAll(PREFIX + "[0-9a-z-]+", PREFIX + "***") : text;
  }

  /** Returns the full token, including the secret, in the form that users copy. */
  public String text() {
    return PREFIX + caPin + "-" + secret;
  }

  /** Returns the ID under which the token is stored. The ID does not reveal the secret. */
  public Id id() {
    return Id.derive(new Id(0, 0), "token/" + text());
  }

  /**
   * Returns the SHA-256 hash of the token in hexadecimal. The secret is random, so the hash needs
   * neither a salt nor a slow function.
   */
  public String hash() {
    try {
      byte[] text = text().getBytes(StandardCharsets.US_ASCII);
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
    }
  }

  /** Returns a description that contains the CA pin and omits the secret. */
  @Override
  public String toString() {
    return "AccessToken[" + caPin + "]";
  }
}
