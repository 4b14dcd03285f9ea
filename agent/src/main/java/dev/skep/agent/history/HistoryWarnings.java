package dev.skep.agent.history;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The recent problems of a node's history, at most one for each cause. Thread-safe. */
final class HistoryWarnings {
  /** How long a problem is reported after it was last observed. */
  static final Duration EXPIRY = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(MetricHistory.class);

  enum Cause {
    WRITE,
    DAMAGE,
    CLOCK,
    SERIES_LIMIT
  }

  private record Report(String message, long nanos) {}

  private final Map<Cause, Report> reports = new ConcurrentSkipListMap<>();
  private final LongSupplier nanoTime;

  HistoryWarnings(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records a problem. A lasting problem is logged once, but each clock step is logged. */
  void report(Cause cause, String message) {
    @Nullable Report previous = reports.put(cause, new Report(message, nanoTime.getAsLong()));
    if (previous == null || !isRecent(previous) || cause == Cause.CLOCK) {
      LOG.warn("metric history: {}", message);
    }
  }

  void clear(Cause cause) {
    reports.remove(cause);
  }

  List<String> messages() {
    return reports.values().stream().filter(this::isRecent).map(Report::message).toList();
  }

  private boolean isRecent(Report report) {
    return nanoTime.getAsLong() - report.nanos() < EXPIRY.toNanos();
  }
}
