package dev.skep.server.node.manager;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RateLimitTest {
  @Test
  void whatIsTakenBackDoesNotCountAndIsNeverMoreThanTheBurst() {
    RateLimit limit = new RateLimit(1, 0);
    assertThat(limit.allows()).isTrue();
    assertThat(limit.allows()).isFalse();
    limit.refund();
    limit.refund();
    assertThat(limit.allows()).isTrue();
    assertThat(limit.allows()).isFalse();
  }
}
