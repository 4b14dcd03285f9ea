package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.ServiceConnectionCount;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionCountersTest {
  private static Overlay overlay(int vni) {
    return Overlays.overlay(vni, Ipv4.parse("10.0.0.2"), List.of(), List.of());
  }

  @Test
  void unreadableNetworkDoesNotAffectCountsOfOtherNetworks() {
    ServiceConnectionCount known = new ServiceConnectionCount("web", "front", 1);

    assertThat(
            ConnectionCounters.collect(
                List.of(overlay(1), overlay(2)),
                overlay -> {
                  if (overlay.vni() == 1) {
                    throw new UncheckedIOException(new IOException("gone"));
                  }
                  return Stream.of(known);
                }))
        .containsExactly(known);
  }
}
