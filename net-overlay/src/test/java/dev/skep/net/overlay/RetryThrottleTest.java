package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetryThrottleTest {
  private long second;
  private final List<Long> attempts = new ArrayList<>();

  private void fail() {
    attempts.add(second);
    throw new IllegalStateException("no device");
  }

  @Test
  void repeatsTheFailureBetweenAttempts() {
    RetryThrottle throttle =
        new RetryThrottle(
            new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(4)),
            () -> Duration.ofSeconds(second).toNanos());

    for (; second < 15; second++) {
      assertThatThrownBy(() -> throttle.run(this::fail)).hasMessage("no device");
    }
    throttle.run(() -> attempts.add(second));

    assertThat(attempts).containsExactly(0L, 1L, 3L, 7L, 11L, 15L);
  }
}
