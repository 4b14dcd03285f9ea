package dev.skep.controllers.certificate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.Samples;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the backoff after failures and the times of renewals. */
class CertificateTimingTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final CertificateLifetime LIFETIME = new CertificateLifetime(START, day(90));

  private Instant now = START;
  private Optional<Failure> last = Optional.empty();
  private Optional<Issued> served = Optional.empty();

  @Test
  void failedSelfChecksAreRetriedWithinFiveMinutes() {
    assertThat(Stream.generate(() -> fail(Reason.DNS_NOT_FOUND, null).toSeconds()).limit(8))
        .containsExactly(5L, 10L, 20L, 40L, 80L, 160L, 300L, 300L);
  }

  @Test
  void rejectionsAreCountedSeparatelyFromOtherFailures() {
    List<Long> minutes = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      fail(Reason.WRONG_SERVER, null);
      minutes.add(fail(Reason.ORDER_FAILED, null).toMinutes());
    }

    assertThat(minutes).containsExactly(1L, 10L, 100L, 1440L, 1440L);
  }

  @Test
  void backoffLeavesHalfOfTheRemainingLifetime() {
    IntStream.range(0, 3).forEach(_ -> fail(Reason.ORDER_FAILED, null));
    serveUntil(now.plus(Duration.ofHours(10)));

    assertThat(fail(Reason.ORDER_FAILED, null)).hasHours(5);
  }

  @Test
  void retryAfterIsObeyedWithinBounds() {
    assertThat(fail(Reason.RATE_LIMITED, now.plus(Duration.ofHours(34)))).hasHours(34);
    assertThat(fail(Reason.RATE_LIMITED, null)).hasHours(1);
    assertThat(fail(Reason.ACME_UNAVAILABLE, now.plus(Duration.ofDays(400)))).hasDays(8);
    assertThat(fail(Reason.RATE_LIMITED, START)).isPositive();
  }

  /**
   * Let's Encrypt allows 5 failed validations of a name per hour, and pauses the name after 1,152
   * consecutive ones, of which it forgives one per day.
   */
  @Test
  void noSequenceOfFailuresReachesTheLimitsOfLetsEncrypt() {
    List<Reason> others =
        List.of(Reason.WRONG_SERVER, Reason.ACME_UNAVAILABLE, Reason.RATE_LIMITED);
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      now = START;
      last = Optional.empty();
      serveUntil(START.plusSeconds(random.nextLong(1L << random.nextInt(4, 23))));
      double rejectionRate = random.nextBoolean() ? 1 : random.nextDouble(0.1, 1);
      List<Instant> rejections = new ArrayList<>();
      while (now.isBefore(day(120))) {
        if (random.nextDouble() < rejectionRate) {
          rejections.add(now);
          fail(Reason.ORDER_FAILED, null);
        } else {
          fail(others.get(random.nextInt(others.size())), null);
        }
      }

      for (int i = 4; i < rejections.size(); i++) {
        assertThat(Duration.between(rejections.get(i - 4), rejections.get(i)))
            .as("five rejections with seed %d", seed)
            .isGreaterThan(Duration.ofHours(1));
      }
      assertThat(rejections).as("seed %d", seed).hasSizeLessThan(120 + 20);
    }
  }

  @Test
  void certificateIsRenewedWithAThirdLeftButNeverImmediately() {
    assertThat(LIFETIME.renewAt(START)).isEqualTo(day(60));
    assertThat(LIFETIME.renewAt(day(80))).isEqualTo(day(85));
    assertThat(LIFETIME.firstCheckAt(START)).isEqualTo(START.plus(Duration.ofHours(6)));
  }

  @Test
  void suggestedWindowMovesTheRenewalOnlyIfNecessary() {
    assertThat(LIFETIME.renewAt(day(60), day(59), day(61), 0.9)).isEqualTo(day(60));
    assertThat(LIFETIME.renewAt(day(60), day(10), day(14), 0.25)).isEqualTo(day(11));
    assertThat(LIFETIME.renewAt(day(60), day(14), day(10), 0.25)).isEqualTo(day(60));
    assertThat(LIFETIME.renewAt(day(60), day(95), day(99), 0.25)).isEqualTo(day(81));
  }

  @Test
  void intervalOfRenewalChecksIsBounded() {
    assertThat(CertificateLifetime.nextCheckAt(Optional.of(START), START))
        .isEqualTo(START.plusSeconds(60));
    assertThat(CertificateLifetime.nextCheckAt(Optional.of(day(9)), START)).isEqualTo(day(1));
  }

  /** Records a failure, advances the time to the next attempt, and returns the delay. */
  private Duration fail(Reason reason, @Nullable Instant retryAfter) {
    Instant failedAt = now;
    Failure failure =
        new CertificateProblem(reason, "message", retryAfter).toFailure("acme", last, served, now);
    last = Optional.of(failure);
    now = Objects.requireNonNull(failure.retryAt());
    return Duration.between(failedAt, now);
  }

  private void serveUntil(Instant notAfter) {
    served = Optional.of(new Issued("acme", "", Samples.encrypted(""), "", notAfter, START, null));
  }

  private static Instant day(int number) {
    return START.plus(Duration.ofDays(number));
  }
}
