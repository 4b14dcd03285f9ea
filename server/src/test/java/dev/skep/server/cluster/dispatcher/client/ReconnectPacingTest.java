package dev.skep.server.cluster.dispatcher.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReconnectPacingTest {
  private final Random random = new Random(1);
  private final ReconnectPacing pacing = new ReconnectPacing(8_000);

  private static LongSummaryStatistics millis(Supplier<Duration> delay) {
    return Stream.generate(delay).limit(500).mapToLong(Duration::toMillis).summaryStatistics();
  }

  @Test
  void spreadsNodesOverTheWindowAfterTheElection() {
    LongSummaryStatistics delays = millis(() -> pacing.afterSession(random));

    assertThat(delays.getMin()).isBetween(2_000L, 2_500L);
    assertThat(delays.getMax()).isBetween(7_500L, 8_000L);
  }

  @Test
  void backsOffFromAnOverloadedManagerButNotFromAnUnreachableOne() {
    assertThat(pacing.afterFailure(Duration.ofSeconds(1), random)).isZero();
    assertThat(millis(() -> pacing.afterFailure(Duration.ofSeconds(5), random)).getMax())
        .isBetween(15_000L, 16_000L);
  }

  @Test
  void addsNoDelayInASmallCluster() {
    assertThat(ReconnectPacing.NONE.afterSession(random)).isZero();
    assertThat(ReconnectPacing.NONE.afterFailure(Duration.ofSeconds(5), random)).isZero();
  }

  @Test
  void managersAndNodesWithLeasesGetNoDelayAndNoLongerTimeout() {
    assertThat(pacing.forNode(false, false).timeout()).hasSeconds(13);
    assertThat(pacing.forNode(true, false)).isEqualTo(ReconnectPacing.NONE);
    assertThat(pacing.forNode(false, true)).isEqualTo(ReconnectPacing.NONE);
    assertThat(ReconnectPacing.NONE.timeout()).hasSeconds(5);
  }

  @Test
  void timeoutGrowsOnlyAfterEveryManagerWasSlow() {
    assertThat(ReconnectPacing.NONE.timeout(2, 3)).hasSeconds(5);
    assertThat(ReconnectPacing.NONE.timeout(3, 3)).hasSeconds(10);
    assertThat(ReconnectPacing.NONE.timeout(300, 3)).hasSeconds(30);
    assertThat(new ReconnectPacing(60_000).timeout(300, 3)).hasSeconds(65);
  }
}
