package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import dev.skep.api.pki.CaPin;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The token that a new node needs to join the cluster. It uses Docker Swarm's format, {@code
 * SWMTKN-1-<50 characters>-<25 characters>}, with both parts in base 36.
 *
 * @param rootDigest the {@linkplain CaPin digest} of the root's public key, which identifies the
 *     cluster
 * @param secret the secret part, which determines the node's role
 */
public record SwarmJoinToken(String rootDigest, String secret) {
  private static final Pattern TOKEN_PATTERN =
      Pattern.compile("SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})");

  /** Generates a random secret for a token. */
  public static String newSecret(RandomGenerator random) {
    return Id.random(random).toString();
  }

  /** Creates a token from a root certificate and a secret. */
  public static SwarmJoinToken of(X509Certificate root, String secret) {
    return new SwarmJoinToken(CaPin.of(root), secret);
  }

  /**
   * Parses a token.
   *
   * @throws IllegalArgumentException with Docker Swarm's error message if the token is malformed
   */
  public static SwarmJoinToken parse(String text) {
    Matcher matcher = TOKEN_PATTERN.matcher(text.strip());
    if (!matcher.matches()) {
      throw new IllegalArgumentException("invalid join token");
    }
    return new SwarmJoinToken(matcher.group(1), matcher.group(2));
  }

  /** Returns whether the certificate matches this token's root digest. */
  public boolean matchesRoot(X509Certificate root) {
    return rootDigest.equals(CaPin.of(root));
  }

  /** Returns whether the token has the expected secret, using a constant-time comparison. */
  public boolean hasSecret(String expected) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.US_ASCII), expected.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns the full token, including the secret, in the form that users copy. */
  public String text() {
    return "SWMTKN-1-" + rootDigest + "-" + secret;
  }

  /** Returns a description that contains the root digest and omits the secret. */
  @Override
  public String toString() {
    return "SwarmJoinToken[" + rootDigest + "]";
  }
}
