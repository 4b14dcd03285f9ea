package dev.skep.server.metrics;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;

/** Builds a snapshot of a gauge for one scrape, with one series per combination of label values. */
public final class GaugeBuilder {
  private final GaugeSnapshot.Builder builder;
  private final String[] labels;

  /**
   * Creates a gauge without any series.
   *
   * @param name the metric name including its unit, such as {@code skep_disk_free_bytes}
   * @param help the help text
   * @param labels the label names
   */
  public GaugeBuilder(String name, String help, String... labels) {
    this.builder = GaugeSnapshot.builder().name(name).help(help);
    this.labels = labels.clone();
  }

  /** Returns a snapshot of a gauge that has a single, unlabeled count. */
  public static GaugeSnapshot single(String name, String help, long count) {
    return single(name, help, (double) count);
  }

  /** Returns a snapshot of a gauge that has a single, unlabeled value. */
  public static GaugeSnapshot single(String name, String help, double value) {
    return new GaugeBuilder(name, help).addSeries(value).snapshot();
  }

  /**
   * Adds a series.
   *
   * @param labelValues one value per label; the combination must be unique
   */
  public GaugeBuilder addSeries(double value, String... labelValues) {
    builder.dataPoint(
        GaugeDataPointSnapshot.builder()
            .value(value)
            .labels(Labels.of(labels, labelValues))
            .build());
    return this;
  }

  /** Adds a series whose value is a count. */
  public GaugeBuilder addSeries(long count, String... labelValues) {
    return addSeries((double) count, labelValues);
  }

  /** Returns the snapshot of all series added so far. */
  public GaugeSnapshot snapshot() {
    return builder.build();
  }
}
