package dev.skep.net.dns;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import org.junit.jupiter.api.Test;

class ClientQuotaTest {
  private static final Ipv4 CLIENT_A = Ipv4.parse("10.0.0.1");
  private static final Ipv4 CLIENT_B = Ipv4.parse("10.0.0.2");
  private static final Ipv4 CLIENT_C = Ipv4.parse("10.0.0.3");

  private final ClientQuota quota = new ClientQuota(3, 2);

  @Test
  void enforcesPerClientLimit() {
    assertThat(quota.tryAcquire(CLIENT_A)).isTrue();
    assertThat(quota.tryAcquire(CLIENT_A)).isTrue();
    assertThat(quota.tryAcquire(CLIENT_A)).isFalse();
    assertThat(quota.tryAcquire(CLIENT_B)).isTrue();
  }

  @Test
  void enforcesTotalLimit() {
    quota.tryAcquire(CLIENT_A);
    quota.tryAcquire(CLIENT_A);
    quota.tryAcquire(CLIENT_B);

    assertThat(quota.tryAcquire(CLIENT_C)).isFalse();
    quota.release(CLIENT_A);
    assertThat(quota.tryAcquire(CLIENT_C)).isTrue();
    assertThat(quota.tryAcquire(CLIENT_A)).isFalse();
  }
}
