package dev.skep.controllers.certificate;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** The validity period of a certificate, from which the times of its renewal follow. */
public record CertificateLifetime(Instant notBefore, Instant notAfter) {
  /** The interval between requests for renewal information, unless the server sets another. */
  private static final Duration CHECK_INTERVAL = Duration.ofHours(6);

  /** The bounds of that interval, as RFC 9773 suggests in section 4.3.2. */
  private static final Duration MIN_CHECK_INTERVAL = Duration.ofMinutes(1);

  private static final Duration MAX_CHECK_INTERVAL = Duration.ofDays(1);

  /** Maximum time before its expiry at which skep warns about a user's certificate. */
  private static final Duration MAX_NOTICE = Duration.ofDays(30);

  /**
   * Returns when to renew a new certificate, which is when a third of its lifetime is left. If the
   * issuer backdated it beyond that, it is used for half of the remaining time.
   */
  public Instant renewAt(Instant now) {
    return latest(notAfter.minus(fraction(3)), halfway(now, notAfter));
  }

  /**
   * Returns when to renew, given the window that the ACME server suggests (RFC 9773).
   *
   * @param planned the previous result, which is kept if it is in the window
   * @param position a random number from 0 to 1 that selects a time in the window
   */
  public Instant renewAt(Instant planned, Instant start, Instant end, double position) {
    if (!end.isAfter(start) || (!planned.isBefore(start) && !planned.isAfter(end))) {
      return planned;
    }
    long offset = (long) (Duration.between(start, end).toSeconds() * position);
    return earliest(start.plusSeconds(offset), warnAt());
  }

  /** Returns when to warn that a renewal has not succeeded, which is with a tenth left. */
  public Instant warnAt() {
    return notAfter.minus(fraction(10));
  }

  /** Returns when to warn that the user must replace their own certificate. */
  public Instant replaceAt() {
    return latest(notAfter.minus(fraction(3)), notAfter.minus(MAX_NOTICE));
  }

  /**
   * Returns when to request the renewal information of a new certificate. The delay limits the rate
   * of orders if a server always suggests an immediate renewal.
   */
  public Instant firstCheckAt(Instant now) {
    return earliest(now.plus(CHECK_INTERVAL), halfway(now, renewAt(now)));
  }

  /** Returns when to request the renewal information again. */
  public static Instant nextCheckAt(Optional<Instant> retryAfter, Instant now) {
    Instant requested = retryAfter.orElse(now.plus(CHECK_INTERVAL));
    return latest(now.plus(MIN_CHECK_INTERVAL), earliest(requested, now.plus(MAX_CHECK_INTERVAL)));
  }

  private Duration fraction(int divisor) {
    return Duration.between(notBefore, notAfter).dividedBy(divisor);
  }

  private static Instant halfway(Instant from, Instant to) {
    return from.plus(Duration.between(from, to).dividedBy(2));
  }

  private static Instant earliest(Instant first, Instant second) {
    return Collections.min(List.of(first, second));
  }

  private static Instant latest(Instant first, Instant second) {
    return Collections.max(List.of(first, second));
  }
}
