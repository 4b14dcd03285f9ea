package dev.skep.server.leader.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.Id;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.random.RandomGenerator;

/**
 * The secret of one sign-in, which only its client keeps. The PKCE challenge, the state and the
 * nonce are hashes of it, so any manager can check them without storing anything.
 *
 * @param provider the ID of the provider, which binds the state to it
 * @param verifier the code verifier (RFC 7636)
 */
public record FlowSecret(Id provider, String verifier) {
  private static final int VERIFIER_BYTES = 32;

  /** Generates a secret with a cryptographically strong generator. */
  public static FlowSecret generate(Id provider, RandomGenerator random) {
    byte[] bytes = new byte[VERIFIER_BYTES];
    random.nextBytes(bytes);
    return new FlowSecret(provider, Base64.getUrlEncoder().withoutPadding().encodeToString(bytes));
  }

  String challenge() {
    return hash(verifier);
  }

  /** Returns the value that the provider's redirect must repeat. */
  public String state() {
    return hash("state " + provider + " " + verifier);
  }

  /** Returns the value that the ID token must repeat. */
  public String nonce() {
    return hash("nonce " + verifier);
  }

  private static String hash(String text) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
      return Base64.getUrlEncoder().withoutPadding().encodeToString(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("SHA-256 is not available in this Java runtime", e);
    }
  }

  /** Returns a description that omits the verifier. */
  @Override
  public String toString() {
    return "FlowSecret";
  }
}
