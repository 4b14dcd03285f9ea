package dev.skep.server.ops.usage;

import dev.skep.agent.history.HistoryQuery;
import dev.skep.agent.history.HistoryRecorder;
import dev.skep.api.model.Node;
import dev.skep.api.wire.rest.MetricHistoryView;
import dev.skep.api.wire.rest.MetricHistoryView.Point;
import dev.skep.api.wire.rest.UsageView;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Adds up the nodes' parts of a graph as they arrive, and ignores invalid values. Thread-safe. */
final class HistoryMerger {
  /**
   * A node's tasks are assumed to keep running during a gap of this length, such as a restart of
   * skepd.
   */
  private static final int BRIDGED_SECONDS = 60;

  /** Exceeds every real value, and keeps the sums finite. */
  private static final double MAX_VALUE = 1e18;

  private final HistoryQuery query;
  private final SortedMap<Instant, Step> steps = new TreeMap<>();
  private final List<UsageView.UnresponsiveNode> missing = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  private static final class WeightedSum {
    private double sum;
    private double weights;

    void add(@Nullable Double value, double weight) {
      if (value != null && value >= 0 && value <= MAX_VALUE) {
        sum += value * weight;
        weights += weight;
      }
    }

    @Nullable Double dividedBy(double divisor) {
      return weights > 0 ? sum / divisor : null;
    }
  }

  /**
   * A node that failed during a step counts only for its part, because its tasks then ran
   * elsewhere.
   */
  private static final class Step {
    private final WeightedSum cpu = new WeightedSum();
    private final WeightedSum memory = new WeightedSum();
    private final WeightedSum disk = new WeightedSum();
    private final WeightedSum requests = new WeightedSum();
    private final WeightedSum errors = new WeightedSum();
    private final WeightedSum latency = new WeightedSum();
    private int sampledSeconds;
    private int maxWeight;

    void add(Point point, int stepSeconds) {
      int seconds = Math.clamp(point.sampledSeconds(), 0, stepSeconds);
      int weight = Math.min(seconds + BRIDGED_SECONDS, stepSeconds);
      sampledSeconds = Math.max(sampledSeconds, seconds);
      maxWeight = Math.max(maxWeight, weight);
      cpu.add(point.cpu(), weight);
      memory.add(point.memoryBytes(), weight);
      disk.add(point.diskBytes(), weight);
      errors.add(point.errorsPerSecond(), weight);
      double earlierRequests = requests.sum;
      requests.add(point.requestsPerSecond(), weight);
      latency.add(point.latencyMillis(), requests.sum - earlierRequests);
    }

    Point toPoint(Instant at) {
      return new Point(
          at,
          sampledSeconds,
          cpu.dividedBy(maxWeight),
          memory.dividedBy(maxWeight),
          disk.dividedBy(maxWeight),
          requests.dividedBy(maxWeight),
          errors.dividedBy(maxWeight),
          latency.dividedBy(latency.weights));
    }
  }

  HistoryMerger(HistoryQuery query) {
    this.query = query;
  }

  synchronized void add(Node node, MetricHistoryView part) {
    Map<Instant, Point> points = new HashMap<>();
    part.points().stream().limit(query.steps()).forEach(point -> points.put(point.at(), point));
    for (long i = 0; i < query.steps(); i++) {
      @Nullable Point point = points.get(query.from().plusSeconds(i * query.stepSeconds()));
      if (point != null) {
        steps.computeIfAbsent(point.at(), _ -> new Step()).add(point, query.stepSeconds());
      }
    }
    warnings.addAll(UsageViews.historyWarnings(node, part.warnings()));
    if (Duration.between(query.until(), part.to()).abs().compareTo(HistoryRecorder.CLOCK_TOLERANCE)
        > 0) {
      warnings.add(
          "the clock of node %s shows %s, and that of this manager shows %s, so the node's samples are shifted or missing; check the time synchronization"
              .formatted(
                  node.meta().name(),
                  part.to().truncatedTo(ChronoUnit.SECONDS),
                  query.until().truncatedTo(ChronoUnit.SECONDS)));
    }
  }

  synchronized void addMissing(UsageView.UnresponsiveNode node) {
    missing.add(node);
  }

  synchronized MetricHistoryView result() {
    return new MetricHistoryView(
        query.from(),
        query.until(),
        query.stepSeconds(),
        steps.entrySet().stream().map(step -> step.getValue().toPoint(step.getKey())).toList(),
        missing.stream().sorted(Comparator.comparing(UsageView.UnresponsiveNode::name)).toList(),
        warnings.stream().sorted().toList());
  }
}
