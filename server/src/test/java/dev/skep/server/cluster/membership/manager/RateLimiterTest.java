package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RateLimiterTest {
  @Test
  void refundRestoresPermitsUpToBurst() {
    RateLimiter limiter = new RateLimiter(1, 0);
    assertThat(limiter.tryAcquire()).isTrue();
    assertThat(limiter.tryAcquire()).isFalse();
    limiter.refund();
    limiter.refund();
    assertThat(limiter.tryAcquire()).isTrue();
    assertThat(limiter.tryAcquire()).isFalse();
  }
}
