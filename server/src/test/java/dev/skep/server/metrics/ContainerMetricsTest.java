package dev.skep.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.usage.ContainerCounters;
import dev.skep.agent.usage.HostCounters;
import dev.skep.agent.usage.NodeCounters;
import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ContainerMetricsTest {
  static AssignedTask task(int number, int slot, TaskState desired) {
    return new AssignedTask(
        new Id(1, number),
        new Id(2, 1),
        "web",
        Map.of(),
        slot,
        new Id(3, 1),
        desired,
        Samples.spec("web", 1).task(),
        List.of(),
        List.of(),
        List.of(),
        false,
        false,
        false);
  }

  private static ContainerCounters seconds(long cpu) {
    return new ContainerCounters(cpu * 1_000_000_000, 0, null, 0, 0);
  }

  /** Returns the exported CPU time by slot. */
  private static Map<String, Double> cpuSecondsBySlot(
      Map<Id, ContainerCounters> counts, AssignedTask... tasks) {
    NodeCounters nodeCounters = new NodeCounters(new HostCounters(2, 0, 0, 0), counts);
    return ContainerMetrics.of(nodeCounters, List.of(tasks)).stream()
        .filter(each -> each.getMetadata().getName().equals("skep_container_cpu_seconds"))
        .flatMap(each -> ((CounterSnapshot) each).getDataPoints().stream())
        .collect(
            Collectors.toMap(point -> point.getLabels().get("slot"), point -> point.getValue()));
  }

  @Test
  void reportsOldTaskForSlotUntilItsContainerExits() {
    AssignedTask old = task(1, 1, TaskState.RUNNING);
    AssignedTask next = task(2, 1, TaskState.RUNNING);
    AssignedTask other = task(3, 2, TaskState.RUNNING);
    Map<Id, ContainerCounters> both =
        Map.of(old.id(), seconds(36_000), next.id(), seconds(3), other.id(), seconds(7));

    assertThat(cpuSecondsBySlot(both, old, next, other)).isEqualTo(Map.of("1", 36_000.0, "2", 7.0));
    assertThat(cpuSecondsBySlot(both, next, old, other)).isEqualTo(Map.of("1", 36_000.0, "2", 7.0));
    assertThat(cpuSecondsBySlot(both, task(1, 1, TaskState.SHUTDOWN), next))
        .as("while the old task is stopping")
        .isEqualTo(Map.of("1", 36_000.0));
    assertThat(cpuSecondsBySlot(Map.of(next.id(), seconds(9)), old, next))
        .isEqualTo(Map.of("1", 9.0));
  }
}
