package dev.skep.server.leader.certificate;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.model.DashboardSpec;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/** Checks a user's own certificate before its secrets are stored. */
public final class UserCertificateCheck {
  private UserCertificateCheck() {}

  /**
   * Checks that the proxy can serve a certificate for a host, and that it has not expired. Its
   * validity period may begin in the future.
   *
   * @throws IllegalArgumentException if a secret is invalid; the message never contains the key
   */
  public static void check(
      DesiredPayload chainSecret, DesiredPayload keySecret, String host, Instant now) {
    List<X509Certificate> chain =
        checked(
            "'tls_certificate' is invalid",
            () -> ServerCertificate.parseChain(text(chainSecret.content())));
    PrivateKey key =
        checked(
            "'tls_key' is invalid", () -> ServerCertificate.parseKey(text(keySecret.content())));
    checked(
        "'tls_certificate' and 'tls_key' cannot be used",
        () -> ServerCertificate.validate(chain, key, host));
    Instant expiry = chain.getFirst().getNotAfter().toInstant();
    if (!expiry.isAfter(now)) {
      throw new IllegalArgumentException(
          "the certificate expired at " + expiry + "; use a current certificate");
    }
  }

  /**
   * Reads the dashboard's certificate, and checks it for all hosts. The validity period is not
   * checked.
   *
   * @param contents the contents of the {@linkplain DashboardSpec#secrets secrets}, in their order
   * @throws IllegalArgumentException if a secret is invalid; the message never contains the key
   */
  public static ServerCertificate forDashboard(DashboardSpec spec, List<Bytes> contents) {
    String subject = "the dashboard's certificate in secret " + spec.tlsCertificate();
    List<X509Certificate> chain =
        checked(
            subject + " is invalid", () -> ServerCertificate.parseChain(text(contents.getFirst())));
    PrivateKey key =
        checked(
            "the dashboard's key in secret " + spec.secrets().getLast() + " is invalid",
            () -> ServerCertificate.parseKey(text(contents.getLast())));
    return checked(
        subject + " cannot be used",
        () ->
            spec.hosts().stream()
                .map(host -> ServerCertificate.validate(chain, key, host))
                .toList()
                .getFirst());
  }

  private static String text(Bytes content) {
    return new String(content.toArray(), StandardCharsets.UTF_8);
  }

  private static <T> T checked(String problem, Supplier<T> check) {
    try {
      return check.get();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(problem + ": " + e.getMessage(), e);
    }
  }
}
