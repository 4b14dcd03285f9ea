package dev.skep.controllers.rollingupdate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.Map;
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
    "6, 7, 0, 104, ERROR_RATE_EXCEEDED",
    "8, 9, 0, 149, ERROR_RATE_EXCEEDED",
    "1, 1, 0, 5000, ERROR_RATE_ELEVATED",
    "5, 10, 0, 0, ERROR_RATE_ELEVATED",
    "5, 10, 1, 2, ERROR_RATE_ELEVATED",
    "0, 3, 7, 7, ERROR_RATE_IMPROVED",
    "0, 0, 70, 70, ERROR_RATE_UNKNOWN",
    "200, 500, 0, 19, ERROR_RATE_ELEVATED",
    "500, 500, 19, 19, ERROR_RATE_UNKNOWN",
    "89, 89, 0, 0, ERROR_RATE_EXCEEDED",
    "0, 20, 0, 5000, ERROR_RATE_UNKNOWN",
    "0, 298, 0, 5000, ERROR_RATE_UNKNOWN",
    "0, 299, 0, 5000, ERROR_RATE_ACCEPTED",
    "2, 30, 0, 270, ERROR_RATE_ELEVATED",
    "8, 40, 0, 360, ERROR_RATE_EXCEEDED",
    "20, 20, 0, 20, ERROR_RATE_EXCEEDED",
    "500, 100000, 0, 900000, ERROR_RATE_ACCEPTED",
    "100, 100, 900, 900, ERROR_RATE_UNKNOWN",
    "50, 1000, 900, 9000, ERROR_RATE_ACCEPTED"
  })
  void failsOnlyIfClearlyAboveTheLimitAndTheOldTasks(
      long newErrors, long newRequests, long oldErrors, long oldRequests, ReasonCode expected) {
    Responses updated = new Responses(newRequests, newErrors);
    Responses old = new Responses(oldRequests, oldErrors);

    assertThat(compare(updated, old, Responses.NONE))
        .isEqualTo(expected.of(newErrors, newRequests, oldErrors, oldRequests));
  }

  @Test
  void partialCountsAreNeverAccepted() {
    Responses good = new Responses(5000, 0);

    assertThat(new ErrorRateComparison(good, good, good, MAX_ERROR_RATE).result(false).message())
        .startsWith("not enough data");
  }

  @Test
  void outageOfBothReleasesIsNotDilutedByEarlierRequests() {
    Responses earlier = new Responses(9000, 0);
    Responses outage = new Responses(4, 4);

    assertThat(compare(outage, outage, earlier))
        .isEqualTo(ReasonCode.ERROR_RATE_UNKNOWN.of(4, 4, 4, 4));
    assertThat(compare(outage, new Responses(40, 0), earlier))
        .isEqualTo(ReasonCode.ERROR_RATE_EXCEEDED.of(4, 4, 0, 9040));
  }

  /**
   * One client repeats a broken URL through three proxies, besides 400 other requests to each
   * group.
   */
  @ParameterizedTest
  @CsvSource({
    "burst that the old tasks saw once, 300, 1, 0, ERROR_RATE_ACCEPTED",
    "sticky or late client, 300, 0, 0, ERROR_RATE_ELEVATED",
    "client that sticks to an old task, 0, 900, 0, ERROR_RATE_ACCEPTED",
    "bad release behind that client, 0, 900, 100, ERROR_RATE_EXCEEDED",
    "bad release behind a balanced client, 300, 9000, 100, ERROR_RATE_EXCEEDED"
  })
  void brokenUrlNeitherFailsNorHidesARelease(
      String scenario, long newPerProxy, long oldRepeats, long otherErrors, ReasonCode expected) {
    Responses proxy = repeated(newPerProxy);
    Responses updated = new Responses(400, otherErrors).plus(proxy).plus(proxy).plus(proxy);
    Responses old = new Responses(400, 0).plus(repeated(oldRepeats));

    assertThat(compare(updated, old, Responses.NONE).code())
        .as(scenario)
        .isEqualTo(expected.wireName());
    assertThat(compare(updated, Responses.NONE, old).code())
        .as(scenario)
        .isEqualTo(expected.wireName());
  }

  @Test
  void oneClientSufficesIfOnlyTheNewTasksFailEveryRequest() {
    Responses old = new Responses(5, 0);

    assertThat(compare(repeated(5), old, Responses.NONE).code()).isEqualTo("ErrorRateExceeded");
    assertThat(compare(repeated(4), old, Responses.NONE).code()).isEqualTo("ErrorRateElevated");
    assertThat(compare(repeated(5), Responses.NONE, old).code()).isEqualTo("ErrorRateElevated");
  }

  @Test
  void repeatedRequestIsTrackedAmongManyOthers() {
    Responses sum = Responses.NONE;
    for (int i = 0; i < 500; i++) {
      sum = sum.plus(new Responses(1, 1, Map.of("other" + i, 1L))).plus(repeated(i / 400));
    }

    assertThat(sum.brokenRequests()).hasSizeLessThan(100).containsEntry("url", 100L);
  }

  private static Responses repeated(long count) {
    return count == 0 ? Responses.NONE : new Responses(count, count, Map.of("url", count));
  }

  private static Reason compare(Responses updated, Responses concurrent, Responses earlier) {
    return new ErrorRateComparison(updated, concurrent, earlier, MAX_ERROR_RATE).result(true);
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

  /** Returns how many of 1,000 canaries fail if they are compared after each of their errors. */
  private static long failures(double newRate, double oldRate, int requests) {
    SplittableRandom random = new SplittableRandom(1);
    return IntStream.range(0, 1000)
        .filter(_ -> {
          Responses updated = Responses.NONE;
          Responses old = Responses.NONE;
          for (int i = 0; i < requests; i++) {
            if (random.nextDouble() >= newRate) {
              continue;
            }
            updated = new Responses(i + 1, updated.errors() + 1);
            old = old.plus(sample(random, 9 * updated.requests() - old.requests(), oldRate));
            if (new ErrorRateComparison(updated, old, Responses.NONE, MAX_ERROR_RATE)
                .isExceeded()) {
              return true;
            }
          }
          return false;
        })
        .count();
  }

  private static Responses sample(SplittableRandom random, long requests, double rate) {
    int errors = 0;
    for (long i = 0; i < requests; i++) {
      errors += random.nextDouble() < rate ? 1 : 0;
    }
    return new Responses(requests, errors);
  }

  @Test
  void clientThatVariesABrokenUrlCannotFailAnUpdateOrHideOtherErrors() {
    Map<String, Long> broken = Map.of("client7", 40L, "1", 1L, "2", 1L);
    Responses old = new Responses(200, 0);
    var alone = new ErrorRateComparison(new Responses(70, 40, broken), old, Responses.NONE, 0.01);
    var all = new ErrorRateComparison(new Responses(70, 70, broken), old, Responses.NONE, 0.01);

    assertThat(alone.result(true).is(ReasonCode.ERROR_RATE_ELEVATED)).isTrue();
    assertThat(all.isExceeded()).isTrue();
  }
}
