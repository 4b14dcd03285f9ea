package dev.skep.server.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.Summary;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.List;

/** Metrics about the background tasks, which run while this manager is the leader. Thread-safe. */
public final class LeaderTaskMetrics implements AutoCloseable {
  private static final String LABEL = "name";

  private final MetricGroup group;
  private final Gauge activities;
  private final Summary stepDuration;
  private final Counter failures;

  /** Registers the metrics, with a value of zero for each of the named tasks. */
  public LeaderTaskMetrics(PrometheusRegistry registry, List<String> tasks) {
    this.group = new MetricGroup(registry);
    this.activities =
        group.add(
            Gauge.builder()
                .name("skep_background_task_active")
                .help("Number of objects that a background task is responsible for, by task.")
                .labelNames(LABEL)
                .withoutExemplars()
                .build());
    this.stepDuration =
        group.add(
            Summary.builder()
                .name("skep_background_task_step_duration_seconds")
                .help("Duration of the steps of background tasks, by task.")
                .labelNames(LABEL)
                .withoutExemplars()
                .build());
    this.failures =
        group.counter(
            "skep_background_task_failures_total",
            "Number of steps that ended with an internal error or a store error, by task.",
            LABEL);
    for (String task : tasks) {
      activities.initLabelValues(task);
      stepDuration.initLabelValues(task);
      failures.initLabelValues(task);
    }
  }

  /** Publishes the number of threads that a task has. */
  public void setActivities(String task, int count) {
    activities.labelValues(task).set(count);
  }

  /** Records a step that has ended, whether or not it succeeded. */
  public void recordStep(String task, Duration duration) {
    stepDuration.labelValues(task).observe(duration.toNanos() / 1e9);
  }

  /** Counts an exception that a task did not handle. */
  public void recordFailure(String task) {
    failures.labelValues(task).inc();
  }

  @Override
  public void close() {
    group.close();
  }
}
