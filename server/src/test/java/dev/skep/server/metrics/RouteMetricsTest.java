package dev.skep.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RouteCounts;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RouteMetricsTest {
  @Test
  void exportsRequestsByStatusClass() {
    ProxyTraffic.RouteTraffic route =
        new ProxyTraffic.RouteTraffic(
            "a.test/x", "web", new RouteCounts(2, 3, 4, 5, 1, 0, 0), Duration.ofMillis(20));

    List<MetricSnapshot> metrics = RouteMetrics.of(new ProxyTraffic(List.of(route), 7, List.of()));

    assertThat(metrics)
        .extracting(metric -> metric.getMetadata().getName())
        .containsExactly(
            "skep_route_requests",
            "skep_route_errors",
            "skep_route_response_time_seconds",
            "skep_proxy_reloads");
    assertThat(((CounterSnapshot) metrics.getFirst()).getDataPoints())
        .extracting(point -> point.getLabels().get("code") + "=" + point.getValue())
        .containsExactly("2xx=2.0", "3xx=3.0", "4xx=4.0", "5xx=5.0");
  }
}
