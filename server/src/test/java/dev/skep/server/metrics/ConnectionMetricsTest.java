package dev.skep.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.ServiceConnectionCount;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionMetricsTest {
  private static List<String> series(List<ServiceConnectionCount> connections) {
    return ConnectionMetrics.of(connections).stream()
        .filter(CounterSnapshot.class::isInstance)
        .flatMap(counter -> ((CounterSnapshot) counter).getDataPoints().stream())
        .map(point ->
            "%s %s %.0f"
                .formatted(
                    point.getLabels().get("network"),
                    point.getLabels().get("service"),
                    point.getValue()))
        .toList();
  }

  private static double omittedCount(List<ServiceConnectionCount> connections) {
    return ConnectionMetrics.of(connections).stream()
        .filter(GaugeSnapshot.class::isInstance)
        .flatMap(gauge -> ((GaugeSnapshot) gauge).getDataPoints().stream())
        .mapToDouble(GaugeDataPointSnapshot::getValue)
        .sum();
  }

  @Test
  void exportsOneSeriesPerNetworkAndServiceUnlessCountIsZero() {
    assertThat(
            series(
                List.of(
                    new ServiceConnectionCount("web", "ingress", 4),
                    new ServiceConnectionCount("web", "front", 7),
                    new ServiceConnectionCount("db", "front", 0))))
        .containsExactly("front web 7", "ingress web 4");
  }

  @Test
  void limitsSeriesAndReportsOmittedCount() {
    List<ServiceConnectionCount> many =
        IntStream.rangeClosed(1, ConnectionMetrics.MAX_SERIES + 1)
            .mapToObj(number -> new ServiceConnectionCount("s" + number, "front", number))
            .toList();

    assertThat(series(many)).hasSize(ConnectionMetrics.MAX_SERIES);
    assertThat(omittedCount(many)).isEqualTo(1);
    assertThat(omittedCount(many.subList(1, many.size()))).isZero();
  }
}
