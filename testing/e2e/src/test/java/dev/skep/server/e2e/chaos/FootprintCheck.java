package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Footprint;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Under steady change, no daemon's use of resources grows in the second half of a run. The check
 * compares that half's first and last third, by their medians to ignore short peaks. The layer
 * store is compared by its minimum, because it holds the workload's temporary images for a part of
 * the time.
 */
final class FootprintCheck implements Check {
  /** In a shorter run, caches and histories are still filling. */
  private static final Duration MIN_DURATION = Duration.ofMinutes(60);

  private static final double MAX_GROWTH = 1.1;

  /**
   * The metric history grows for a week, by at most 15 KiB per minute. The compared periods of a
   * run of 90 minutes are 30 minutes apart.
   */
  private static final long MAX_HISTORY_GROWTH = 30 * 15;

  private static final int MEDIAN = 50;
  private static final int MINIMUM = 0;

  /**
   * One resource.
   *
   * @param percentile the rank of the sample that represents a period, from 0 to 99
   * @param slack the further growth that is accepted, because tasks and images move between nodes
   */
  private record Measure(
      String name, ToLongFunction<Footprint> value, int percentile, long slack) {}

  private static final List<Measure> MEASURES =
      List.of(
          new Measure("memory (MiB)", Footprint::memory, MEDIAN, 0),
          new Measure("threads", Footprint::threads, MEDIAN, 4),
          new Measure("file descriptors", Footprint::descriptors, MEDIAN, 20),
          new Measure("data directory (MiB)", Footprint::data, MEDIAN, 16),
          new Measure("layer store (MiB)", Footprint::layers, MINIMUM, 4),
          new Measure("metric history (KiB)", Footprint::history, MEDIAN, MAX_HISTORY_GROWTH),
          new Measure("engine directory (MiB)", Footprint::engine, MEDIAN, 64));

  /** The levels of one resource on one node; -1 if there was no sample. */
  record Trend(String node, Measure measure, long early, long late) {
    boolean isFlat() {
      return Math.min(early, late) >= 0 && late <= early * MAX_GROWTH + measure.slack();
    }

    @Override
    public String toString() {
      return "%s: %s from %d to %d".formatted(node, measure.name(), early, late);
    }
  }

  @Override
  public List<Violation> violations(History history) {
    List<Footprint> samples = history.all(Footprint.class);
    return samples.isEmpty() || length(samples).compareTo(MIN_DURATION) < 0
        ? List.of()
        : trends(history).stream()
            .filter(trend -> !trend.isFlat())
            .map(trend -> new Violation(samples.getLast().start(), trend.toString()))
            .toList();
  }

  /** Returns the trend of each resource on each node, or none if the run took no samples. */
  static List<Trend> trends(History history) {
    List<Footprint> samples = history.all(Footprint.class);
    List<Trend> trends = new ArrayList<>();
    for (String node : samples.stream().map(Footprint::node).distinct().sorted().toList()) {
      List<Footprint> early = sixth(samples, node, 3);
      List<Footprint> late = sixth(samples, node, 5);
      MEASURES.forEach(it -> trends.add(new Trend(node, it, level(early, it), level(late, it))));
    }
    return trends;
  }

  private static Duration length(List<Footprint> samples) {
    return Duration.between(samples.getFirst().start(), samples.getLast().start());
  }

  /** Returns a node's samples from one sixth of the run, counted from 0. */
  private static List<Footprint> sixth(List<Footprint> samples, String node, int index) {
    Duration part = length(samples).dividedBy(6);
    Instant from = samples.getFirst().start().plus(part.multipliedBy(index));
    return samples.stream()
        .filter(sample -> sample.node().equals(node))
        .filter(
            sample -> !sample.start().isBefore(from) && sample.start().isBefore(from.plus(part)))
        .toList();
  }

  private static long level(List<Footprint> samples, Measure measure) {
    return samples.stream()
        .mapToLong(measure.value())
        .sorted()
        .skip((long) samples.size() * measure.percentile() / 100)
        .findFirst()
        .orElse(-1);
  }
}
