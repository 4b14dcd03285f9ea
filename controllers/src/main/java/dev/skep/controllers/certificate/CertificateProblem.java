package dev.skep.controllers.certificate;

import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.util.Backoff;
import dev.skep.api.value.Strings;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reason why one attempt did not produce a certificate. It determines the backoff.
 *
 * @param message what failed and how to fix it
 * @param notBefore the earliest time at which a retry can succeed, or null if it is unknown
 */
public record CertificateProblem(Reason reason, String message, @Nullable Instant notBefore) {
  /** Maximum length of a stored message, which can quote the ACME server. */
  private static final int MAX_MESSAGE_LENGTH = 1_024;

  /** The delays after failures that do not count toward a rate limit. */
  private static final Backoff RETRY = new Backoff(Duration.ofSeconds(5), Duration.ofMinutes(5));

  /** The delays after rejections, as the Let's Encrypt integration guide recommends. */
  private static final List<Duration> AFTER_REJECTION =
      List.of(
          Duration.ofMinutes(1),
          Duration.ofMinutes(10),
          Duration.ofMinutes(100),
          Duration.ofDays(1));

  /**
   * The shortest delay to which an approaching expiry reduces the backoff. Let's Encrypt allows
   * five failed validations per hour.
   */
  private static final Duration MIN_URGENT_DELAY = Duration.ofMinutes(30);

  /** The delay after a rate limit whose response has no {@code Retry-After} header. */
  private static final Duration RATE_LIMIT_DELAY = Duration.ofHours(1);

  /** Upper bound of {@code Retry-After}. The longest limit of Let's Encrypt spans seven days. */
  private static final Duration MAX_RETRY_AFTER = Duration.ofDays(8);

  /** The classes of failures. */
  public enum Reason {
    /** The host has no DNS record. */
    DNS_NOT_FOUND("DnsNotFound"),
    /** No address of the host responded to the self-check. */
    HOST_UNREACHABLE(Failure.HOST_UNREACHABLE),
    /** A server other than the proxy responded to the self-check. */
    WRONG_SERVER(Failure.WRONG_SERVER),
    /** The ACME server is unreachable, or failed to process a request. */
    ACME_UNAVAILABLE("AcmeUnavailable"),
    /** The ACME server reported a rate limit. */
    RATE_LIMITED(Failure.RATE_LIMITED),
    /** The ACME server rejected the account or the order, or could not validate the host. */
    ORDER_FAILED("OrderFailed"),
    /** The leader cannot start lego, or a secret of the DNS provider is unusable. */
    LEGO_UNAVAILABLE("LegoUnavailable"),
    /** lego failed to publish the challenge's record. Each such attempt can cost an order. */
    DNS_PROVIDER_FAILED("DnsProviderFailed"),
    /** The user's certificate or key cannot be served. */
    INVALID_CERTIFICATE("InvalidCertificate"),
    /** The leader encountered an unexpected exception. */
    INTERNAL_ERROR("InternalError");

    private final String wireName;

    Reason(String wireName) {
      this.wireName = wireName;
    }
  }

  /** Returns whether the next attempt can continue the unfinished order. */
  public boolean keepsOrder() {
    return reason != Reason.ORDER_FAILED;
  }

  /**
   * Returns the failure to store, with the time of the next attempt.
   *
   * @param previous the previous failure with the same source
   * @param served the certificate that the proxies serve in the meantime
   */
  public Failure toFailure(
      String source, Optional<Failure> previous, Optional<Issued> served, Instant now) {
    int attempts = previous.map(Failure::attempts).orElse(0) + 1;
    boolean rejected = reason == Reason.ORDER_FAILED || reason == Reason.DNS_PROVIDER_FAILED;
    int rejections = previous.map(Failure::rejections).orElse(0) + (rejected ? 1 : 0);
    Duration retry = RETRY.delayAfter(attempts - rejections);
    Instant retryAt =
        switch (reason) {
          case INVALID_CERTIFICATE -> notBefore;
          case ORDER_FAILED, DNS_PROVIDER_FAILED ->
              after(rejectionDelay(rejections, served, now), now);
          case RATE_LIMITED -> after(notBefore == null ? RATE_LIMIT_DELAY : retry, now);
          case DNS_NOT_FOUND,
              HOST_UNREACHABLE,
              WRONG_SERVER,
              ACME_UNAVAILABLE,
              LEGO_UNAVAILABLE,
              INTERNAL_ERROR ->
              after(retry, now);
        };
    String text = Strings.storedLine(message, MAX_MESSAGE_LENGTH);
    return new Failure(source, reason.wireName, text, attempts, rejections, retryAt);
  }

  private Instant after(Duration delay, Instant now) {
    Instant earliest = now.plus(delay);
    return notBefore == null || notBefore.isBefore(earliest)
        ? earliest
        : Collections.min(List.of(notBefore, now.plus(MAX_RETRY_AFTER)));
  }

  private static Duration rejectionDelay(int rejections, Optional<Issued> served, Instant now) {
    Duration delay = AFTER_REJECTION.get(Math.min(rejections, AFTER_REJECTION.size()) - 1);
    return served
        .map(Issued::notAfter)
        .filter(now::isBefore)
        .map(notAfter -> Duration.between(now, notAfter).dividedBy(2))
        .map(half -> Collections.max(List.of(half, MIN_URGENT_DELAY)))
        .filter(urgent -> urgent.compareTo(delay) < 0)
        .orElse(delay);
  }
}
