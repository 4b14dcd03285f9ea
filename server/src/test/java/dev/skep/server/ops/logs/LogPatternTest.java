package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogPatternTest {
  private static boolean matches(String pattern, String line) {
    return LogPattern.of(pattern).search(() -> 0).matches(line);
  }

  @ParameterizedTest
  @CsvSource({
    "error|refused, connection refused, true",
    "error|refused, ready, false",
    "a|, b, true",
    "(?i)größe, GRÖßE, true",
    "^ready$, not ready, false",
    "'(\\d{1,3}\\.){3}\\d{1,3}', from 10.0.0.1, true",
    "\\w{8}-\\w{4}-\\w{4}-\\w{4}-\\w{12}, 123e4567-e89b-12d3-a456-426614174000, true"
  })
  void findsMatches(String pattern, String line, boolean expected) {
    assertThat(matches(pattern, line)).isEqualTo(expected);
  }

  @Test
  void patternThatWouldBacktrackTakesLinearTime() {
    assertThat(matches("(a+)+$", "a".repeat(10_000) + "!")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "((a{1000}){1000}){1000}",
        "((a{0,999}){0,999}){0,999}",
        "a{999}\\Q\\E{999}\\Q\\E{999}",
        "a{600}b{600}"
      })
  void rejectsLargePatterns(String pattern) {
    assertThatThrownBy(() -> LogPattern.of(pattern))
        .hasMessageContaining("limit of 1000 instructions");
  }

  @ParameterizedTest
  @ValueSource(strings = {"(", "(a)\\1", "(?i)\u1c80", "(?si:[b-\u2000])", "(?i)[b-\\x{2000}]"})
  void rejectsUnsupportedPatterns(String pattern) {
    assertThatThrownBy(() -> LogPattern.of(pattern))
        .hasMessageStartingWith("invalid search pattern");
  }

  @Test
  void slowSearchStopsWithinALongLine() {
    AtomicLong nanos = new AtomicLong();
    LogPattern.Search search = LogPattern.of("[ab]*c").search(() -> nanos.addAndGet(1_000_000_000));

    assertThatThrownBy(() -> search.matches("a".repeat(100_000)))
        .hasMessageContaining("limit of 5 s plus 5 s per MB");
    assertThat(nanos.get()).isLessThan(20_000_000_000L);
  }

  @Test
  void searchYieldsItsPermitAfterATimeSliceAndIsNotChargedForTheWait() {
    Semaphore permits = new Semaphore(1, true);
    AtomicLong nanos = new AtomicLong();
    LogPattern pattern = LogPattern.of("a");
    LogPattern.Search search = pattern.search(() -> nanos.addAndGet(10_000_000), permits);
    long hour = Duration.ofHours(1).toNanos();

    search.withPermit(() -> {
      Thread.startVirtualThread(
          () -> pattern.search(() -> 0, permits).withPermit(() -> nanos.addAndGet(hour)));
      await().atMost(Duration.ofMinutes(1)).until(permits::hasQueuedThreads);
      assertThat(search.matches("a")).isTrue();
      assertThat(nanos.get()).isGreaterThan(hour);
      assertThat(permits.availablePermits()).isZero();
    });

    assertThat(permits.availablePermits()).isOne();
  }

  @Test
  void failedSearchReleasesItsPermit() {
    Semaphore permits = new Semaphore(1);
    AtomicLong nanos = new AtomicLong();
    LogPattern.Search search =
        LogPattern.of("a").search(() -> nanos.addAndGet(10_000_000_000L), permits);

    assertThatThrownBy(() -> search.withPermit(() -> search.matches("a")))
        .isInstanceOf(LogPattern.SlowPatternException.class);
    assertThat(permits.availablePermits()).isOne();
  }
}
