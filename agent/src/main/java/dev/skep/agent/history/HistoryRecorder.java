package dev.skep.agent.history;

import dev.skep.agent.history.HistoryWarnings.Cause;
import dev.skep.api.wire.rest.MetricHistoryView;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns readings into frames, and queries them. The methods block, and only {@link #warnings} is
 * thread-safe.
 */
public final class HistoryRecorder {
  /**
   * The write budget, which allows 749 series each minute. A larger frame covers several minutes.
   */
  static final int BYTES_PER_MINUTE = 15_000;

  /** The smallest clock error that is reported, which is half of the finest step of a graph. */
  public static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(30);

  /** A longer interval between readings, as in a suspended process, becomes a gap. */
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(10);

  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final HistoryWarnings warnings;
  private final FrameLog log;
  private FrameBuilder builder = new FrameBuilder();

  /** The start of the builder's period, in seconds since the epoch. */
  private long start;

  private @Nullable TimedReading last;
  private @Nullable ClockStep lastStep;

  private record TimedReading(NodeReading reading, Instant at, long nanos) {}

  /**
   * A clock step that a later one may undo.
   *
   * @param uncertainty the downtime that the size may include, if the step was found after a
   *     restart
   * @param sequence the first segment after the step
   */
  private record ClockStep(Duration size, Duration uncertainty, long sequence) {
    boolean isUndoneBy(Duration next) {
      Duration remainder = size.plus(next);
      return remainder.plus(CLOCK_TOLERANCE).isPositive()
          && remainder.compareTo(uncertainty.plus(CLOCK_TOLERANCE)) < 0;
    }
  }

  /** Creates a recorder without accessing the directory, whose parent must exist. */
  public HistoryRecorder(Path directory, InstantSource clock, LongSupplier nanoTime) {
    this.clock = clock;
    this.nanoTime = nanoTime;
    this.warnings = new HistoryWarnings(nanoTime);
    this.log = new FrameLog(directory, warnings);
  }

  /** Checks the files of earlier processes. Call it once, before the other methods. */
  public void open() {
    log.open()
        .ifPresent(seconds -> {
          Instant latest = Instant.ofEpochSecond(seconds);
          Duration downtime = Duration.between(latest, clock.instant());
          if (downtime.plus(CLOCK_TOLERANCE).isNegative()
              || downtime.compareTo(HistoryQuery.RETENTION) > 0) {
            lastStep = new ClockStep(downtime, HistoryQuery.RETENTION, log.rotate());
            reportClockStep(latest, clock.instant(), " while skepd was not running");
          }
        });
  }

  /** Records the interval since the previous reading. */
  public void record(NodeReading reading) {
    TimedReading now = new TimedReading(reading, clock.instant(), nanoTime.getAsLong());
    @Nullable TimedReading before = last;
    last = now;
    if (before == null) {
      return;
    }
    Duration elapsed = Duration.ofNanos(now.nanos() - before.nanos());
    checkClock(before.at().plus(elapsed), now.at());
    if (elapsed.compareTo(MAX_INTERVAL) > 0) {
      flush();
      return;
    }
    if (builder.series() == 0) {
      start = now.at().minus(elapsed).getEpochSecond();
    }
    builder.add(before.reading(), reading, elapsed.toNanos() / 1e9);
    long minutes = (Math.floorMod(start, 60L) + builder.seconds()) / 60;
    if (minutes * BYTES_PER_MINUTE >= SampleFrame.sizeOf(builder.series())) {
      flush();
    }
  }

  /** Either time can be the correct one, so samples are moved only when a step is undone. */
  private void checkClock(Instant expected, Instant actual) {
    Duration step = Duration.between(expected, actual);
    if (step.abs().compareTo(CLOCK_TOLERANCE) < 0) {
      return;
    }
    flush();
    long sequence = log.rotate();
    if (lastStep != null && lastStep.isUndoneBy(step)) {
      log.shift(lastStep.sequence(), step.toSeconds());
      lastStep = null;
    } else {
      lastStep = new ClockStep(step, Duration.ZERO, sequence);
    }
    reportClockStep(expected, actual, "");
  }

  private void reportClockStep(Instant from, Instant to, String when) {
    warnings.report(
        Cause.CLOCK,
        "the clock jumped from %s to %s%s, so graphs can have a gap or an overlap; check the time synchronization"
            .formatted(
                from.truncatedTo(ChronoUnit.SECONDS), to.truncatedTo(ChronoUnit.SECONDS), when));
  }

  /** Stores the intervals that are not yet part of a frame. */
  public void flush() {
    if (builder.series() == SampleFrame.MAX_SERIES) {
      warnings.report(
          Cause.SERIES_LIMIT,
          "the limit of %d series was reached, so some services or routes have no samples; use fewer routes"
              .formatted(SampleFrame.MAX_SERIES));
    }
    if (builder.seconds() > 0) {
      log.append(start, builder.seconds(), builder.averages());
    }
    builder = new FrameBuilder();
  }

  /** Returns this node's part of a graph, including the samples that are only in memory. */
  public MetricHistoryView query(HistoryQuery query) {
    Downsampler steps = new Downsampler(query);
    log.read(query.from().getEpochSecond(), query.until().getEpochSecond(), steps::add);
    steps.add(SampleFrame.of(0, builder.seconds(), builder.averages()), start);
    return new MetricHistoryView(
        query.from(), clock.instant(), query.stepSeconds(), steps.points(), List.of(), warnings());
  }

  /** Returns the problems of the last hour with their remedies. Does not block. */
  public List<String> warnings() {
    return warnings.messages();
  }
}
