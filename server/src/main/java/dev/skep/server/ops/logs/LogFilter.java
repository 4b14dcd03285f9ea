package dev.skep.server.ops.logs;

import dev.skep.api.Id;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decodes an engine's log stream on its node, and passes on the lines that a query selects. The
 * output always consists of frames, even if the container has a TTY. This class is not thread-safe.
 */
final class LogFilter {
  private static final int FLUSH_BYTES = 32 * 1024;

  /** Maximum time for which output is buffered. Without output, a keep-alive frame is sent. */
  private static final long FLUSH_NANOS = Duration.ofSeconds(2).toNanos();

  /** The decoder requires a task, but the output does not contain one. */
  private static final LoggedTask NO_TASK =
      new LoggedTask(new Id(0, 0), new Id(0, 0), new Id(0, 0), "", "");

  private final LogQuery query;
  private final boolean detailedInput;
  private final Consumer<Buffer> output;
  private final LongSupplier clock;
  private final LogPattern.@Nullable Search search;
  private @Nullable LogDecoder decoder;
  private Buffer pending = Buffer.buffer();
  private long flushedAt;
  private long skippedLines;
  private long lineCount;

  /**
   * Creates a filter. It ignores the query's {@code tail}.
   *
   * @param detailedInput whether the input contains the log driver's attributes
   * @param output receives the frames, and blocks to apply backpressure
   * @param clock a monotonic clock in nanoseconds
   */
  LogFilter(LogQuery query, boolean detailedInput, Consumer<Buffer> output, LongSupplier clock) {
    this.query = query;
    this.detailedInput = detailedInput;
    this.output = output;
    this.clock = clock;
    this.search = query.grep().map(pattern -> pattern.search(clock)).orElse(null);
    this.flushedAt = clock.getAsLong();
  }

  /** Discards the first lines of the input. */
  void skip(long lines) {
    skippedLines = lines;
  }

  /** Returns the number of lines in the input so far. */
  long lineCount() {
    return lineCount;
  }

  /**
   * Processes the next part of the input.
   *
   * @throws LogDecoder.InvalidLogStreamException if the input is not a log stream
   * @throws LogPattern.SlowPatternException if the search exceeds its time limit
   */
  void feed(byte[] chunk) {
    if (chunk.length == 0) {
      return;
    }
    if (decoder == null) {
      // A frame starts with its stream type, and the output of a TTY starts with a timestamp.
      decoder = new LogDecoder(NO_TASK, chunk[0] <= LogDecoder.ENGINE_ERROR, detailedInput);
    }
    decoder.feed(Buffer.buffer(chunk));
    filter(decoder::next);
    if (pending.length() >= FLUSH_BYTES
        || (query.follow() && pending.length() > 0)
        || (!query.follow() && clock.getAsLong() - flushedAt > FLUSH_NANOS)) {
      flush();
    }
  }

  /** Processes the rest of the input after it has ended. */
  void finish() {
    if (decoder != null) {
      filter(decoder::nextAfterEnd);
    }
    flush();
  }

  /** Ends the output with an error, after the lines that were already selected. */
  void fail(String message) {
    byte[] text = message.getBytes(StandardCharsets.UTF_8);
    appendHeader(LogDecoder.ENGINE_ERROR, text.length).appendBytes(text);
    flush();
  }

  /** Sends the buffered output, or a keep-alive frame if there is none. */
  void flush() {
    if (pending.length() == 0) {
      appendHeader(LogDecoder.KEEP_ALIVE, 0);
    }
    output.accept(pending);
    pending = Buffer.buffer();
    flushedAt = clock.getAsLong();
  }

  private void filter(Supplier<Optional<LogLine>> lines) {
    if (search == null) {
      appendSelected(lines);
    } else {
      search.withPermit(() -> appendSelected(lines));
    }
  }

  private void appendSelected(Supplier<Optional<LogLine>> lines) {
    for (Optional<LogLine> next = lines.get(); next.isPresent(); next = lines.get()) {
      LogLine line = next.get();
      if (!line.continued()) {
        lineCount++;
      }
      if (lineCount > skippedLines && isSelected(line)) {
        append(line);
      }
    }
  }

  private boolean isSelected(LogLine line) {
    return (line.error() ? query.stderr() : query.stdout())
        && isInRange(line.nanos())
        && (search == null || search.matches(withoutTerminator(line.text())));
  }

  private boolean isInRange(long nanos) {
    if (query.since().isEmpty() && query.until().isEmpty()) {
      return true;
    }
    Instant time = LogTime.toInstant(nanos);
    return query.since().filter(time::isBefore).isEmpty()
        && query.until().filter(time::isAfter).isEmpty();
  }

  private static String withoutTerminator(Buffer text) {
    int end = text.length();
    end -= end > 0 && text.getByte(end - 1) == '\n' ? 1 : 0;
    end -= end > 0 && text.getByte(end - 1) == '\r' ? 1 : 0;
    return new String(text.getBytes(0, end), StandardCharsets.UTF_8);
  }

  private void append(LogLine line) {
    Buffer text = line.text();
    // The next part of a very long line may not match, so each part becomes a separate line.
    if (search != null && text.getByte(text.length() - 1) != '\n') {
      text.appendByte((byte) '\n');
    }
    byte[] prefix =
        (LogTime.format(line.nanos()) + " " + (query.details() ? line.details() + " " : ""))
            .getBytes(StandardCharsets.UTF_8);
    appendHeader(
            line.error() ? LogDecoder.STDERR : LogDecoder.STDOUT, prefix.length + text.length())
        .appendBytes(prefix)
        .appendBuffer(text);
  }

  private Buffer appendHeader(int stream, int length) {
    return pending.appendInt(stream << 24).appendInt(length);
  }
}
