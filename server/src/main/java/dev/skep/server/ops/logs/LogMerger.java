package dev.skep.server.ops.logs;

import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Merges the lines of several container logs in timestamp order. If a log has no line available,
 * output is delayed because that log may still deliver an older line. The delay ends when the log
 * has been idle for longer than a timeout.
 *
 * <p>Times are in milliseconds on the manager's clock.
 */
final class LogMerger {
  /** One of the container logs being merged. */
  final class Input {
    private final long number = nextNumber++;
    private final Supplier<Optional<LogLine>> lines;
    private Optional<LogLine> head = Optional.empty();
    private long lastDataAt;
    private long deadline;
    private boolean ended;

    private Input(Supplier<Optional<LogLine>> lines, long deadline) {
      this.lines = lines;
      this.deadline = deadline;
    }

    /** Records that data has arrived, so a line may be available. */
    void onData(long now) {
      lastDataAt = now;
      deadline = now + timeout;
      if (head.isEmpty() && idle.contains(this)) {
        advance();
      }
    }

    /**
     * Records that reading has resumed after backpressure, and allows time for pending data to
     * arrive before the log counts as idle.
     */
    void onResume(long now) {
      deadline = now + timeout;
    }

    /** Marks the end of the log. Buffered lines are still returned. */
    void end() {
      ended = true;
      if (head.isEmpty() && idle.contains(this)) {
        advance();
      }
    }

    /** Returns whether the log has been idle for longer than the timeout. */
    boolean isOverdue(long now) {
      return deadline <= now && idle.contains(this);
    }

    /** Returns whether the log has ended and all of its lines have been consumed. */
    boolean isDrained() {
      return ended && head.isEmpty();
    }

    private void advance() {
      head = lines.get();
      if (head.isPresent()) {
        idle.remove(this);
        ready.add(this);
      } else if (ended) {
        idle.remove(this);
      } else {
        idle.add(this);
        latestDeadline = Math.max(latestDeadline, deadline);
      }
    }

    private long nanos() {
      return head.orElseThrow().nanos();
    }
  }

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final long timeout;
  private final PriorityQueue<Input> ready =
      new PriorityQueue<>(Comparator.comparingLong(Input::nanos).thenComparingLong(l -> l.number));
  private final Set<Input> idle = new LinkedHashSet<>();
  private long nextNumber;

  /** An upper bound on the deadlines of all idle logs. */
  private long latestDeadline;

  /**
   * @param timeout how long to wait for an idle log, in milliseconds
   */
  LogMerger(long timeout) {
    this.timeout = timeout;
  }

  /**
   * Adds a log to the merge.
   *
   * @param lines supplies the next line if one is available
   * @param deadline the time until which to wait for the log's first data
   */
  Input open(Supplier<Optional<LogLine>> lines, long deadline) {
    Input input = new Input(lines, deadline);
    input.advance();
    return input;
  }

  /** Returns whether a line can be released, and its timestamp is not before the given time. */
  boolean hasReached(Instant time, long now) {
    Input input = ready.peek();
    return input != null && !isHeld(input, now) && !LogTime.toInstant(input.nanos()).isBefore(time);
  }

  /** Returns the next line in order, or empty if none can be released yet. */
  Optional<LogLine> next(long now) {
    Input input = ready.peek();
    if (input == null || isHeld(input, now)) {
      return Optional.empty();
    }
    ready.remove();
    Optional<LogLine> line = input.head;
    input.advance();
    return line;
  }

  /**
   * Returns whether a line must be held back because an idle log may still deliver an older one.
   */
  private boolean isHeld(Input input, long now) {
    if (idle.isEmpty()) {
      return false;
    }
    if (now < latestDeadline) {
      latestDeadline = idle.stream().mapToLong(it -> it.deadline).max().orElse(0);
    }
    long cutoff = now - timeout;
    return now < latestDeadline
        || input.lastDataAt > cutoff && input.nanos() / NANOS_PER_MILLI > cutoff;
  }

  /** Returns whether any line is waiting to be released. */
  boolean hasPendingLines() {
    return !ready.isEmpty();
  }

  /** Returns whether all logs have ended and all lines have been consumed. */
  boolean isEmpty() {
    return ready.isEmpty() && idle.isEmpty();
  }
}
