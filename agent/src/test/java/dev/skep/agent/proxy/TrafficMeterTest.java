package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.config;
import static dev.skep.agent.proxy.ProxyFixtures.entry;
import static dev.skep.agent.proxy.ProxyFixtures.host;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TrafficMeterTest {
  @Test
  void countersAreUnknownInsteadOfZeroBeforeTheFirstSample() {
    TrafficMeter meter = new TrafficMeter();
    meter.setRoutes(config(host("", entry(Route.of("a.test", 80)))));
    assertThat(meter.traffic().routes()).isEmpty();
  }

  @Test
  void timeoutsAreNotInvalidResponses() {
    var servers =
        Map.of(
            new Id(1, 1), new WorkerProcessStats.ServerStats(true, 0, 1, Responses.NONE, 0, 5, 5));
    RouteCounts invalid = new RouteCounts(0, 0, 0, 5, 5, 0, 0);
    RouteCounts timeouts = new RouteCounts(0, 0, 0, 5, 5, 300_000, 0);

    assertThat(new WorkerProcessStats.BackendStats(servers, invalid, 0).hasOnlyErrors()).isTrue();
    assertThat(new WorkerProcessStats.BackendStats(servers, timeouts, 0).hasOnlyErrors()).isFalse();
  }
}
