package dev.skep.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.function.Function;

/**
 * A human-readable log of simulation events. Lines are formatted lazily, so they must capture only
 * immutable values.
 */
final class Trace {
  /**
   * Default number of lines to keep. It is enough to show what led to a violation and short enough
   * to read.
   */
  static final int DEFAULT_LIMIT = 120;

  private final Deque<Line> lines = new ArrayDeque<>();
  private final EventQueue eventQueue;
  private final TraceLabels labels = new TraceLabels();
  private final int limit;

  private record Line(long at, String source, Function<TraceLabels, String> message) {}

  /**
   * Creates a trace.
   *
   * @param limit the number of most recent lines to keep
   */
  Trace(EventQueue eventQueue, int limit) {
    this.eventQueue = eventQueue;
    this.limit = limit;
  }

  TraceLabels labels() {
    return labels;
  }

  void log(String source, Function<TraceLabels, String> message) {
    lines.addLast(new Line(eventQueue.millis(), source, message));
    if (lines.size() > limit) {
      lines.removeFirst();
    }
  }

  void log(String source, String message) {
    log(source, names -> message);
  }

  String text() {
    StringBuilder text = new StringBuilder();
    for (Line line : lines) {
      text.append(
          String.format(
              Locale.ROOT,
              "%9.3f  %-10s  %s%n",
              line.at() / 1000.0,
              line.source(),
              line.message().apply(labels)));
    }
    return text.toString();
  }
}
