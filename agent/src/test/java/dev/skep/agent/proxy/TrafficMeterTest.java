package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Route;
import org.junit.jupiter.api.Test;

class TrafficMeterTest {
  @Test
  void countersAreUnknownInsteadOfZeroBeforeTheFirstSample() {
    TrafficMeter meter = new TrafficMeter();
    meter.setRoutes(config(host("", entry(Route.of("a.test", 80)))));
    assertThat(meter.traffic().routes()).isEmpty();
  }
}
