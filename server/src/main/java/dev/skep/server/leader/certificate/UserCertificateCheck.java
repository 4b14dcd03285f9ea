package dev.skep.server.leader.certificate;

import dev.skep.api.intent.DesiredPayload;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;

/** Checks a user's own certificate before its secrets are stored. */
public final class UserCertificateCheck {
  private UserCertificateCheck() {}

  /**
   * Checks that the proxy can serve a certificate for a host. The validity period is not checked,
   * because an expired certificate must not block unrelated changes to its stack.
   *
   * @throws IllegalArgumentException if a secret is invalid; the message never contains the key
   */
  public static void check(DesiredPayload chainSecret, DesiredPayload keySecret, String host) {
    List<X509Certificate> chain =
        checked(
            "'tls_certificate' is invalid", () -> ServerCertificate.parseChain(text(chainSecret)));
    PrivateKey key =
        checked("'tls_key' is invalid", () -> ServerCertificate.parseKey(text(keySecret)));
    checked(
        "'tls_certificate' and 'tls_key' cannot be used",
        () -> ServerCertificate.validate(chain, key, host));
  }

  private static String text(DesiredPayload secret) {
    return new String(secret.content().toArray(), StandardCharsets.UTF_8);
  }

  private static <T> T checked(String problem, Supplier<T> check) {
    try {
      return check.get();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(problem + ": " + e.getMessage(), e);
    }
  }
}
