package dev.skep.server.metrics;

import dev.skep.controllers.Controller;
import dev.skep.controllers.runtime.DriverStats;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Summary;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.function.ToLongFunction;

/** Metrics about the controllers, which run while this manager is the leader. */
public final class ControllerMetrics implements AutoCloseable {
  private final MetricGroup group;
  private final Summary reconcileDuration;
  private volatile DriverStats stats = DriverStats.EMPTY;

  /** Registers the controller metrics. */
  public ControllerMetrics(PrometheusRegistry registry) {
    this.group = new MetricGroup(registry);
    this.reconcileDuration =
        group.add(
            Summary.builder()
                .name("skep_controller_reconcile_duration_seconds")
                .help("Duration of reconciliation passes, by controller.")
                .labelNames("controller")
                .withoutExemplars()
                .build());
    group.add(
        GaugeWithCallback.builder()
            .name("skep_controller_queue")
            .help("Number of items waiting to be reconciled.")
            .callback(callback -> callback.call(stats.queued()))
            .build());
    addCounter(
        "skep_controller_plans_total",
        "Number of controller plans that proposed a change.",
        DriverStats::plans);
    addCounter(
        "skep_controller_commits_total",
        "Number of commits made by controllers.",
        DriverStats::commits);
    addCounter(
        "skep_controller_conflicts_total",
        "Number of controller commits that were replanned because of a conflict or a rejection.",
        snapshot -> snapshot.conflicts() + snapshot.rejections());
    addCounter(
        "skep_controller_failures_total",
        "Number of controller commits that failed because there was no leader, no quorum or no"
            + " response.",
        snapshot -> snapshot.failures() + snapshot.unknownOutcomes());
  }

  private void addCounter(String name, String help, ToLongFunction<DriverStats> value) {
    group.add(
        CounterWithCallback.builder()
            .name(name)
            .help(help)
            .callback(callback -> callback.call((double) value.applyAsLong(stats)))
            .build());
  }

  /** Wraps controllers so that their reconciliation passes are timed. */
  public List<Controller<?, ?>> instrument(List<Controller<?, ?>> controllers) {
    return controllers.stream().<Controller<?, ?>>map(this::instrument).toList();
  }

  private <K, S> Controller<?, ?> instrument(Controller<K, S> controller) {
    return new InstrumentedController<>(
        controller, reconcileDuration.labelValues(controller.name()));
  }

  /** Publishes the driver's latest statistics. Does not block. */
  public void update(DriverStats latest) {
    stats = latest;
  }

  @Override
  public void close() {
    group.close();
  }
}
