package dev.skep.server.metrics;

import dev.skep.agent.usage.ContainerCounters;
import dev.skep.agent.usage.HostCounters;
import dev.skep.agent.usage.NodeCounters;
import dev.skep.api.wire.agent.AssignedTask;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Converts the resource usage of the host and its containers to metrics, labeled by service and
 * slot. If a slot has two containers, as during an update, the one with more CPU time is exported.
 * The counters therefore follow the old container until it is removed and then reset only once.
 */
final class ContainerMetrics {
  private static final double NANOS_PER_SECOND = 1e9;

  private final Map<SlotKey, ContainerCounters> counts;

  /**
   * Identifies a slot of a service.
   *
   * @param slot the slot number; 0 for the task of a global service
   */
  private record SlotKey(String service, int slot) {

    Labels labels() {
      return Labels.of("service", service, "slot", String.valueOf(slot));
    }
  }

  private ContainerMetrics(Map<SlotKey, ContainerCounters> counts) {
    this.counts = counts;
  }

  /** Converts a node's resource usage counters to metrics. */
  static List<MetricSnapshot> of(NodeCounters counters, Collection<AssignedTask> tasks) {
    Map<SlotKey, ContainerCounters> counts = new HashMap<>();
    for (AssignedTask task : tasks) {
      @Nullable ContainerCounters count = counters.tasks().get(task.id());
      if (count != null) {
        counts.merge(
            new SlotKey(task.serviceName(), task.slot()),
            count,
            (first, other) -> first.cpuNanos() < other.cpuNanos() ? other : first);
      }
    }
    return new ContainerMetrics(counts).collect(counters.host());
  }

  private List<MetricSnapshot> collect(HostCounters host) {
    GaugeBuilder memory =
        new GaugeBuilder(
            "skep_container_memory_bytes",
            "Memory used by the container, excluding reclaimable page cache, in bytes.",
            "service",
            "slot");
    counts.forEach((key, count) ->
        memory.addSeries(count.memoryBytes(), key.service(), String.valueOf(key.slot())));
    return List.of(
        counter(
            "skep_container_cpu_seconds",
            "Total CPU time used by the container, in seconds.",
            count -> count.cpuNanos() / NANOS_PER_SECOND),
        memory.snapshot(),
        counter(
            "skep_container_network_receive_bytes",
            "Total bytes received by the container on all of its networks.",
            ContainerCounters::receivedBytes),
        counter(
            "skep_container_network_transmit_bytes",
            "Total bytes sent by the container on all of its networks.",
            ContainerCounters::sentBytes),
        CounterSnapshot.builder()
            .name("skep_node_cpu_seconds")
            .help("Total CPU time used by all processes on the host, in seconds.")
            .dataPoint(dataPoint(host.cpuNanos() / NANOS_PER_SECOND, Labels.EMPTY))
            .build(),
        GaugeBuilder.single(
            "skep_node_cpu_cores", "Number of CPU cores on the host.", host.cores()),
        GaugeBuilder.single(
            "skep_node_memory_used_bytes",
            "Host memory that is not available to new processes, in bytes.",
            host.memoryBytes()),
        GaugeBuilder.single(
            "skep_node_memory_size_bytes",
            "Total memory of the host, in bytes.",
            host.memoryTotalBytes()));
  }

  private CounterSnapshot counter(
      String name, String help, ToDoubleFunction<ContainerCounters> value) {
    CounterSnapshot.Builder builder = CounterSnapshot.builder().name(name).help(help);
    counts.forEach(
        (key, count) -> builder.dataPoint(dataPoint(value.applyAsDouble(count), key.labels())));
    return builder.build();
  }

  private static CounterDataPointSnapshot dataPoint(double value, Labels labels) {
    return CounterDataPointSnapshot.builder().value(value).labels(labels).build();
  }
}
