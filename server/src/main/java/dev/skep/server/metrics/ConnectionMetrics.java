package dev.skep.server.metrics;

import dev.skep.net.ServiceConnectionCount;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Converts the connection counts of a node's load balancers to metrics. Each series is the count of
 * one load balancer for one service. Counts are never summed, because a sum would decrease when the
 * node leaves a network, and Prometheus would treat that as a counter reset.
 *
 * <p>Services without connections have no series. Every node load-balances every service on its
 * networks, so there would otherwise be a series for each node and service, and almost all of them
 * would stay at 0.
 */
final class ConnectionMetrics {
  /**
   * Maximum number of exported series, selected in order of network and service name. A larger
   * number could not be graphed usefully.
   */
  static final int MAX_SERIES = 2_000;

  private ConnectionMetrics() {}

  /** Returns the metrics for the given connection counts. */
  static List<MetricSnapshot> of(Collection<ServiceConnectionCount> counts) {
    Map<Labels, Long> series = new TreeMap<>();
    counts.stream()
        .filter(count -> count.total() > 0)
        .forEach(count ->
            series.merge(
                Labels.of("network", count.network(), "service", count.service()),
                count.total(),
                Math::max));
    return List.of(
        toCounter(series),
        GaugeBuilder.single(
            "skep_network_connections_series_omitted",
            "Number of connection series that were omitted because of the limit of "
                + MAX_SERIES
                + ".",
            Math.max(0, series.size() - MAX_SERIES)));
  }

  private static CounterSnapshot toCounter(Map<Labels, Long> series) {
    CounterSnapshot.Builder builder =
        CounterSnapshot.builder()
            .name("skep_network_connections")
            .help(
                "Number of connections opened through this node to a service's virtual IP or"
                    + " published port.");
    series.entrySet().stream()
        .limit(MAX_SERIES)
        .forEach(entry ->
            builder.dataPoint(
                CounterDataPointSnapshot.builder()
                    .value(entry.getValue())
                    .labels(entry.getKey())
                    .build()));
    return builder.build();
  }
}
