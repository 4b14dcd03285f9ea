package dev.skep.agent.history;

import dev.skep.api.wire.rest.MetricHistoryView.Point;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Averages frames over the steps of a query. Frames may overlap, as they do after a clock step. */
final class Downsampler {
  private static final int DISK = 2;
  private static final int REQUESTS = 3;
  private static final int ERRORS = 4;
  private static final int RESPONSE_TIME = 5;

  private final long from;
  private final int stepSeconds;
  private final long usageId;
  private final long trafficId;
  private final long proxyId = SeriesKey.traffic("").id();
  private final List<Step> steps;

  private static final class Step {
    final double[] sums = new double[2 * SeriesKey.VALUES];
    final long[] unknownSeconds = new long[sums.length];
    final boolean[] measured = new boolean[sums.length];
    long seconds;

    void add(int firstColumn, float[] values, long overlap) {
      for (int i = 0; i < values.length; i++) {
        if (Float.isFinite(values[i])) {
          sums[firstColumn + i] += (double) values[i] * overlap;
          measured[firstColumn + i] = true;
        } else {
          unknownSeconds[firstColumn + i] += overlap;
        }
      }
    }

    /**
     * A frame without the series counts as zero, so the averages of nodes add up when a task moves.
     */
    @Nullable Double average(int column) {
      return measured[column] ? sums[column] / (seconds - unknownSeconds[column]) : null;
    }
  }

  Downsampler(HistoryQuery query) {
    from = query.from().getEpochSecond();
    stepSeconds = query.stepSeconds();
    usageId = SeriesKey.usage(query.service()).id();
    trafficId =
        (query.route().isEmpty()
                ? SeriesKey.traffic(query.service())
                : SeriesKey.route(query.route()))
            .id();
    steps = Stream.generate(Step::new).limit(query.steps()).toList();
  }

  /** Adds a frame that starts at the given number of seconds since the epoch. */
  void add(SampleFrame frame, long start) {
    Optional<float[]> usage = frame.find(usageId);
    // Routes without requests are not stored.
    Optional<float[]> traffic =
        frame.find(trafficId).or(() -> frame.find(proxyId).map(_ -> new float[SeriesKey.VALUES]));
    long position = Math.max(0, start - from);
    long end = Math.min(start - from + frame.seconds(), (long) steps.size() * stepSeconds);
    while (position < end) {
      Step step = steps.get((int) (position / stepSeconds));
      long overlap = Math.min(end - position, stepSeconds - position % stepSeconds);
      step.seconds += overlap;
      usage.ifPresent(values -> step.add(0, values, overlap));
      traffic.ifPresent(values -> step.add(REQUESTS, values, overlap));
      position += overlap;
    }
  }

  List<Point> points() {
    List<Point> points = new ArrayList<>();
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      if (step.measured[0] || step.measured[REQUESTS]) {
        points.add(
            new Point(
                Instant.ofEpochSecond(from + (long) i * stepSeconds),
                (int) Math.min(step.seconds, stepSeconds),
                step.average(0),
                step.average(1),
                step.average(DISK),
                step.average(REQUESTS),
                step.average(ERRORS),
                step.sums[REQUESTS] > 0 ? step.sums[RESPONSE_TIME] / step.sums[REQUESTS] : null));
      }
    }
    return points;
  }
}
