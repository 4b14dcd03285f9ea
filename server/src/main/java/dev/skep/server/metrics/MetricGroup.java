package dev.skep.server.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.function.Supplier;

/** The metrics of one daemon component. They stay registered until the group is closed. */
public final class MetricGroup implements AutoCloseable {
  private final PrometheusRegistry registry;
  private final Deque<Runnable> removals = new ArrayDeque<>();

  /** Creates an empty group. */
  public MetricGroup(PrometheusRegistry registry) {
    this.registry = registry;
  }

  /** Registers an instrument that is updated as events occur, such as a counter. */
  public <C extends Collector> C add(C instrument) {
    registry.register(instrument);
    removals.push(() -> registry.unregister(instrument));
    return instrument;
  }

  /** Registers a counter. */
  Counter counter(String name, String help, String... labels) {
    return add(
        Counter.builder().name(name).help(help).labelNames(labels).withoutExemplars().build());
  }

  /** Registers a histogram with the given upper bounds of its buckets. */
  Histogram histogram(String name, String help, double[] buckets) {
    return add(
        Histogram.builder()
            .name(name)
            .help(help)
            .classicOnly()
            .classicUpperBounds(buckets)
            .withoutExemplars()
            .build());
  }

  /**
   * Registers metrics that are computed at scrape time.
   *
   * @param callback called on every scrape, on a thread that may block briefly
   */
  public void addCallback(Supplier<? extends Collection<? extends MetricSnapshot>> callback) {
    MultiCollector collector =
        () -> new MetricSnapshots(callback.get().toArray(MetricSnapshot[]::new));
    registry.register(collector);
    removals.push(() -> registry.unregister(collector));
  }

  @Override
  public void close() {
    while (!removals.isEmpty()) {
      removals.pop().run();
    }
  }
}
