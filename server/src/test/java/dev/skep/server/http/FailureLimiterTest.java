package dev.skep.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class FailureLimiterTest {
  private final FailureLimiter limiter = new FailureLimiter();

  private boolean record(String address) {
    return limiter.tryRecord(new InetSocketAddress(InetAddress.ofLiteral(address), 1), 0);
  }

  private void exhaust(String address) {
    for (int i = 0; i < FailureLimiter.BURST; i++) {
      assertThat(record(address)).isTrue();
    }
  }

  @Test
  void limitsEachIpv4AddressAndIpv6NetworkSeparately() {
    exhaust("10.0.0.1");
    exhaust("2001:db8::1");

    assertThat(record("10.0.0.1")).isFalse();
    assertThat(record("10.0.0.2")).isTrue();
    assertThat(record("2001:db8::2")).isFalse();
    assertThat(record("2001:db8:0:1::1")).isTrue();
  }

  @Test
  void dropsTheAddressThatFailedLongestAgo() {
    exhaust("10.0.0.1");
    exhaust("10.0.0.2");

    for (int i = 0; i < FailureLimiter.MAX_ADDRESSES; i++) {
      record("10.1." + i / 256 + "." + i % 256);
      assertThat(record("10.0.0.1")).isFalse();
    }

    assertThat(record("10.0.0.2")).isTrue();
  }
}
