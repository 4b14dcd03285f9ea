package dev.skep.net.dns;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class UpstreamsTest {
  private static final InetSocketAddress FIRST = new InetSocketAddress("192.0.2.1", 53);
  private static final InetSocketAddress SECOND = new InetSocketAddress("192.0.2.2", 53);
  private static final InetSocketAddress THIRD = new InetSocketAddress("192.0.2.3", 53);

  private static final Ipv4 CLIENT = Ipv4.parse("10.0.0.1");

  private long now = Long.MAX_VALUE - 5;
  private final Upstreams upstreams =
      new Upstreams(client -> List.of(FIRST, SECOND, THIRD), () -> now);

  @Test
  void keepsConfiguredOrder() {
    assertThat(upstreams.orderedServers(CLIENT)).containsExactly(FIRST, SECOND, THIRD);
  }

  @Test
  void unresponsiveServerIsTriedLastFor30Seconds() {
    upstreams.recordFailure(FIRST, now);
    assertThat(upstreams.orderedServers(CLIENT)).containsExactly(SECOND, THIRD, FIRST);

    now += Duration.ofSeconds(29).toNanos();
    assertThat(upstreams.orderedServers(CLIENT)).containsExactly(SECOND, THIRD, FIRST);

    now += Duration.ofSeconds(2).toNanos();
    assertThat(upstreams.orderedServers(CLIENT)).containsExactly(FIRST, SECOND, THIRD);
  }

  @Test
  void serverRegainsItsPositionAfterResponding() {
    upstreams.recordFailure(FIRST, now);
    upstreams.recordResponse(FIRST);

    assertThat(upstreams.orderedServers(CLIENT)).containsExactly(FIRST, SECOND, THIRD);
  }

  @Test
  void ignoresFailureIfServerRespondedSinceQueryWasSent() {
    long sentAt = now;
    now += 10;
    upstreams.recordResponse(FIRST);
    now += 10;
    upstreams.recordFailure(FIRST, sentAt);

    assertThat(upstreams.orderedServers(CLIENT)).containsExactly(FIRST, SECOND, THIRD);
  }
}
