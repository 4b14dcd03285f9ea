package dev.skep.server.prometheus;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.metrics.GaugeBuilder;
import dev.skep.server.metrics.MetricGroup;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.view.NodeViews;
import dev.skep.server.ops.view.RouteViews;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Exports metrics about the host and the daemon. The leader also exports cluster metrics. */
public final class NodeMetrics {
  private static final String STATUS_LINE = "VmRSS:";
  private static final long BYTES_PER_KIB = 1024;

  private final Operations ops;
  private final Path data;
  private final Supplier<Optional<DiskUsage>> images;
  private final String version;

  private NodeMetrics(
      Operations ops, Path data, Supplier<Optional<DiskUsage>> images, String version) {
    this.ops = ops;
    this.data = data;
    this.images = images;
    this.version = version;
  }

  /**
   * Registers the metrics of a host for the lifetime of the registry.
   *
   * @param data the data directory, whose filesystem holds the store
   * @param images supplies the filesystem of the engine's images, if known; must not block
   * @param version the version of the daemon
   */
  public static void register(
      PrometheusRegistry registry,
      Operations ops,
      Path data,
      Supplier<Optional<DiskUsage>> images,
      String version) {
    new MetricGroup(registry).addCallback(new NodeMetrics(ops, data, images, version)::collect);
  }

  private List<MetricSnapshot> collect() {
    return Stream.of(processMetrics(), hostMetrics(), clusterMetrics())
        .<MetricSnapshot>flatMap(metrics -> metrics)
        .toList();
  }

  private Stream<MetricSnapshot> processMetrics() {
    Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    return Stream.of(
        new GaugeBuilder(
                "skep_build_info",
                "A metric with a constant value of 1, labeled with the daemon's version.",
                "version")
            .addSeries(1, version)
            .snapshot(),
        CounterSnapshot.builder()
            .name("process_cpu_seconds")
            .help("Total CPU time used by the daemon, in seconds.")
            .dataPoint(CounterDataPointSnapshot.builder().value(cpu.toMillis() / 1e3).build())
            .build(),
        GaugeBuilder.single(
            "process_resident_memory_bytes",
            "Resident memory size of the daemon, in bytes.",
            residentMemory()));
  }

  private static double residentMemory() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"))) {
      return lines
          .filter(line -> line.startsWith(STATUS_LINE))
          .map(line -> line.replaceAll("\\D", ""))
          .mapToLong(Long::parseLong)
          .map(kibibytes -> kibibytes * BYTES_PER_KIB)
          .findFirst()
          .orElse(0);
    } catch (IOException e) {
      return 0;
    }
  }

  private Stream<MetricSnapshot> hostMetrics() {
    NodeInfo info = ops.swarm().status();
    GaugeBuilder node =
        new GaugeBuilder(
            "skep_node_info",
            "A metric with a constant value of 1, labeled with this node's"
                + " hostname, ID and role.",
            "node",
            "node_id",
            "role");
    info.node()
        .ifPresent(id -> node.addSeries(1, info.host().hostname(), id.toString(), role(info)));
    GaugeBuilder size =
        new GaugeBuilder("skep_disk_size_bytes", "Total size of the filesystem, in bytes.", "disk");
    GaugeBuilder free =
        new GaugeBuilder("skep_disk_free_bytes", "Free space on the filesystem, in bytes.", "disk");
    DiskUsage.of(data).ifPresent(disk -> add(disk, "state", size, free));
    images.get().ifPresent(disk -> add(disk, "images", size, free));
    GaugeBuilder layers =
        new GaugeBuilder(
            "skep_layer_store_bytes",
            "Size of the layers of pushed images on this node, in bytes.");
    ops.usage().layerStoreBytes().ifPresent(bytes -> layers.addSeries(bytes));
    return Stream.of(node.snapshot(), size.snapshot(), free.snapshot(), layers.snapshot());
  }

  private static String role(NodeInfo info) {
    return info.role().map(NodeViews::apiName).orElse("");
  }

  private static void add(DiskUsage disk, String name, GaugeBuilder size, GaugeBuilder free) {
    size.addSeries(disk.used() + disk.free(), name);
    free.addSeries(disk.free(), name);
  }

  private Stream<GaugeSnapshot> clusterMetrics() {
    return ops.swarm().status().leader()
        ? ops.reads().stateIfAvailable().stream().flatMap(this::clusterMetrics)
        : Stream.empty();
  }

  private Stream<GaugeSnapshot> clusterMetrics(ClusterState state) {
    ClusterHealth health = ops.status().conditions(state);
    return Stream.concat(
        ClusterMetrics.of(health, ops.swarm().status().alarms()).stream(),
        ClusterMetrics.routes(RouteViews.all(ops.routes().conditions(health), _ -> true)).stream());
  }
}
