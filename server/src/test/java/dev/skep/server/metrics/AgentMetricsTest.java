package dev.skep.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NetworkProbeView.Failure;
import dev.skep.api.wire.rest.NetworkProbeView.Tunnel;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AgentMetricsTest {
  @Test
  void countsUnreachablePeersByPath() {
    PrometheusRegistry registry = new PrometheusRegistry();
    Tunnel vxlan = new Tunnel(false, 4789, 2, List.of());
    Tunnel wireGuard = new Tunnel(true, 7946, 2, List.of(new Failure("b", 0)));
    try (AgentMetrics metrics = new AgentMetrics(registry)) {
      metrics.attachProbes(() -> new NetworkProbeView(List.of(vxlan, wireGuard)));

      assertThat(registry.scrape())
          .filteredOn(
              metric -> metric.getMetadata().getName().equals("skep_network_peers_unreachable"))
          .flatExtracting(metric -> ((GaugeSnapshot) metric).getDataPoints())
          .extracting(point -> point.getLabels().get("path") + " " + point.getValue())
          .containsExactly("vxlan 0.0", "wireguard 1.0");
    }
  }

  @Test
  void exportsTheCountersOf500Services() {
    PrometheusRegistry registry = new PrometheusRegistry();
    AssignedTask task = ContainerMetricsTest.task(1, 1, TaskState.RUNNING);
    try (AgentMetrics metrics = new AgentMetrics(registry)) {
      for (int count = 500; count <= 501; count++) {
        List<AssignedTask> tasks =
            IntStream.rangeClosed(1, count).mapToObj(i -> task.withServiceName("s" + i)).toList();
        metrics.onAssignments(new Assignments(count, true, tasks, List.of(), List.of()));

        assertThat(registry.scrape())
            .filteredOn(metric -> metric.getMetadata().getName().startsWith("skep_task_failures"))
            .flatExtracting(metric -> ((CounterSnapshot) metric).getDataPoints())
            .extracting(point -> point.getLabels().get("service"))
            .hasSize(500)
            .contains("s" + count, "s" + (count - 499));
      }
    }
  }
}
