package dev.skep.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.disk.DownloadPolicy.Failure;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DownloadPolicyTest {
  private static final DownloadPolicy POLICY = new DownloadPolicy(new DiskLimit(90));
  private static final Instant NOW = Instant.EPOCH;

  private static DiskUsage disk(long mebibytes, long free) {
    return new DiskUsage((mebibytes - free) << 20, free << 20);
  }

  @ParameterizedTest
  @CsvSource({"1000, 100", "2000, 128", "20000, 600", "1000000, 1536"})
  void marginIsSmallerThanTheSpaceBeyondTheLimit(long capacity, long margin) {
    assertThat(POLICY.isFull(disk(capacity, margin))).isFalse();
    assertThat(POLICY.isFull(disk(capacity, margin - 1))).isTrue();
  }

  @Test
  void diskIsMeasuredOftenOnlyNearTheMargin() {
    assertThat(POLICY.checkInterval(disk(20_000, 10_000))).hasSeconds(2);
    assertThat(POLICY.checkInterval(disk(20_000, 1_000))).hasMillis(100);
    assertThat(POLICY.checkInterval(disk(20_000, 610))).hasMillis(20);
    assertThat(POLICY.checkInterval(new DiskUsage(0, 1L << 40, 95_000, 5_000))).hasMillis(20);
  }

  @Test
  void diskWithoutInodesIsFull() {
    assertThat(POLICY.isFull(new DiskUsage(0, 1L << 30, 9_600, 400))).isFalse();
    assertThat(POLICY.space(new DiskUsage(0, 1L << 30, 9_800, 200)))
        .isEqualTo(new ImageSpaceView(0, 0));
  }

  @Test
  void spareSpaceEndsWherePressureWouldEnd() {
    assertThat(POLICY.space(disk(1000, 256))).isEqualTo(new ImageSpaceView(156 << 20, 106 << 20));
    assertThat(POLICY.space(disk(20_000, 1_000))).isEqualTo(new ImageSpaceView(400 << 20, 0));
  }

  @Test
  void retryNeedsClearlyMoreSpaceOrADelay() {
    Failure failure = Failure.after(null, disk(1000, 189), NOW, "");

    assertThat(POLICY.mayRetry(failure, disk(1000, 200), NOW.plusSeconds(59))).isFalse();
    assertThat(POLICY.mayRetry(failure, disk(1000, 230), NOW)).isTrue();
    assertThat(POLICY.mayRetry(failure, disk(1000, 189), NOW.plusSeconds(60))).isTrue();
    assertThat(POLICY.mayRetry(failure, disk(1000, 189), NOW.minusSeconds(3600))).isTrue();
  }

  @Test
  void delayDoublesUpToAnHour() {
    DiskUsage disk = disk(1000, 189);
    assertThat(
            Stream.iterate(
                    Failure.after(null, disk, NOW, ""), it -> Failure.after(it, disk, NOW, ""))
                .limit(8)
                .map(failure -> failure.delay().toMinutes()))
        .containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L);
  }
}
