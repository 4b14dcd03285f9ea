package dev.skep.controllers.rollingupdate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ErrorRateComparisonTest {
  private static final double MAX_ERROR_RATE = 0.01;

  @ParameterizedTest
  @CsvSource({
    "0, 0, 0, 0, ERROR_RATE_UNKNOWN",
    "19, 19, 0, 5000, ERROR_RATE_UNKNOWN",
    "200, 500, 0, 19, ERROR_RATE_UNKNOWN",
    "500, 500, 19, 19, ERROR_RATE_UNKNOWN",
    "89, 89, 0, 0, ERROR_RATE_EXCEEDED",
    "0, 20, 0, 5000, ERROR_RATE_UNKNOWN",
    "0, 298, 0, 5000, ERROR_RATE_UNKNOWN",
    "0, 299, 0, 5000, ERROR_RATE_ACCEPTED",
    "2, 30, 0, 270, ERROR_RATE_UNKNOWN",
    "8, 40, 0, 360, ERROR_RATE_EXCEEDED",
    "20, 20, 0, 20, ERROR_RATE_EXCEEDED",
    "500, 100000, 0, 900000, ERROR_RATE_ACCEPTED",
    "100, 100, 900, 900, ERROR_RATE_ACCEPTED",
    "50, 1000, 900, 9000, ERROR_RATE_ACCEPTED"
  })
  void failsOnlyIfClearlyAboveTheLimitAndTheOldTasks(
      long newErrors, long newRequests, long oldErrors, long oldRequests, ReasonCode expected) {
    Responses updated = new Responses(newRequests, newErrors);
    Responses old = new Responses(oldRequests, oldErrors);

    assertThat(ErrorRateComparison.compare(updated, old, MAX_ERROR_RATE, true))
        .isEqualTo(expected.of(newErrors, newRequests, oldErrors, oldRequests));
  }

  @Test
  void partialCountsAreNeverAccepted() {
    Responses good = new Responses(5000, 0);

    assertThat(ErrorRateComparison.compare(good, good, MAX_ERROR_RATE, false).message())
        .startsWith("not enough data");
  }

  @Test
  void outageOfBothReleasesIsNotDilutedByEarlierRequests() {
    Responses earlier = new Responses(9000, 0);
    Responses outage = new Responses(40, 40);

    assertThat(ErrorRateComparison.baseline(outage, earlier)).isEqualTo(outage);
    assertThat(ErrorRateComparison.baseline(new Responses(40, 0), earlier).requests())
        .isEqualTo(9040);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.01, 0.05, 0.3})
  void equalReleaseRarelyFailsHoweverOftenItIsCompared(double rate) {
    assertThat(failures(rate, rate, 1000)).isLessThan(10);
  }

  @Test
  void releaseThatFailsOneRequestInFiveIsDetectedWithinTwoHundredRequests() {
    assertThat(failures(0.2, 0.001, 200)).isEqualTo(1000);
  }

  /** Returns how many of 1,000 canaries fail if they are compared after each of their requests. */
  private static long failures(double newRate, double oldRate, int requests) {
    SplittableRandom random = new SplittableRandom(1);
    return IntStream.range(0, 1000)
        .filter(_ -> {
          Responses updated = Responses.NONE;
          Responses old = Responses.NONE;
          for (int i = 0; i < requests; i++) {
            updated = updated.plus(sample(random, 1, newRate));
            old = old.plus(sample(random, 9, oldRate));
            if (ErrorRateComparison.isExceeded(updated, old, MAX_ERROR_RATE)) {
              return true;
            }
          }
          return false;
        })
        .count();
  }

  private static Responses sample(SplittableRandom random, int requests, double rate) {
    int errors = 0;
    for (int i = 0; i < requests; i++) {
      errors += random.nextDouble() < rate ? 1 : 0;
    }
    return new Responses(requests, errors);
  }
}
