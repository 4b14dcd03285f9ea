package dev.skep.server.metrics;

import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RouteCounts;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.List;

/** Metrics about the requests that a node's proxy has served. */
final class RouteMetrics {
  private RouteMetrics() {}

  static List<MetricSnapshot> of(ProxyTraffic traffic) {
    CounterSnapshot.Builder requests =
        counter("skep_route_requests", "Number of requests for a route, by status class.");
    CounterSnapshot.Builder errors =
        counter(
            "skep_route_errors",
            "Number of failed connections to a route's tasks, and of invalid or aborted responses.");
    GaugeBuilder responseTimes =
        new GaugeBuilder(
            "skep_route_response_time_seconds",
            "Average response time of a route's last 1,024 requests.",
            "route",
            "service");
    for (ProxyTraffic.RouteTraffic route : traffic.routes()) {
      Labels labels = Labels.of("route", route.route(), "service", route.service());
      RouteCounts counts = route.counts();
      requests
          .dataPoint(point(counts.status2xx(), labels.add("code", "2xx")))
          .dataPoint(point(counts.status3xx(), labels.add("code", "3xx")))
          .dataPoint(point(counts.status4xx(), labels.add("code", "4xx")))
          .dataPoint(point(counts.status5xx(), labels.add("code", "5xx")));
      errors.dataPoint(point(counts.errors(), labels));
      responseTimes.addSeries(
          route.responseTime().toMillis() / 1e3, route.route(), route.service());
    }
    return List.of(
        requests.build(),
        errors.build(),
        responseTimes.snapshot(),
        counter("skep_proxy_reloads", "Number of times that this node's proxy was reloaded.")
            .dataPoint(point(traffic.reloads(), Labels.EMPTY))
            .build());
  }

  private static CounterSnapshot.Builder counter(String name, String help) {
    return CounterSnapshot.builder().name(name).help(help);
  }

  private static CounterDataPointSnapshot point(long value, Labels labels) {
    return CounterDataPointSnapshot.builder().value((double) value).labels(labels).build();
  }
}
