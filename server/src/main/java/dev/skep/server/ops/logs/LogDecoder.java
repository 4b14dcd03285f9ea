package dev.skep.server.ops.logs;

import dev.skep.api.model.ProxyService;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the engine's log stream for a task into lines. The stream consists of frames with an
 * 8-byte header (stream type, three zero bytes, length), or of raw text if the task has a TTY. Each
 * line starts with a timestamp.
 *
 * <p>The engine splits long lines into 16 KiB parts that share a timestamp. The decoder reassembles
 * them up to a size limit, beyond which a line is returned in several parts.
 */
final class LogDecoder {
  /**
   * Size of the parts into which the engine splits long lines. A shorter part ends a line even if
   * it has no line feed.
   */
  static final int PART_BYTES = 16 * 1024;

  /** Maximum size of a reassembled line. Each open log may buffer this much. */
  static final int MAX_LINE_BYTES = 256 * 1024;

  /**
   * Maximum frame size, above what any log driver produces. A header with a larger length is
   * invalid.
   */
  private static final int MAX_FRAME_BYTES = 4 * 1024 * 1024;

  private static final int HEADER_BYTES = 8;

  /** A node's daemon sends empty frames of this type while a search finds nothing. */
  static final int KEEP_ALIVE = 0;

  static final int STDOUT = 1;
  static final int STDERR = 2;
  static final int ENGINE_ERROR = 3;

  /**
   * HAProxy prints this line for every route at each reload, which buries the access log. Its only
   * setting that omits the line also closes its output.
   */
  private static final Pattern RELOAD_NOTICE =
      Pattern.compile("^\\[WARNING] +\\(\\d+\\) : Proxy \\S+ stopped \\(");

  private static final byte[] EMPTY = {};

  private final LoggedTask task;
  private final boolean framed;
  private final boolean detailed;
  private final Queue<LogLine> lines = new ArrayDeque<>();

  /** The receive buffer. Bytes between the read and write indexes have not been decoded yet. */
  private byte[] data = EMPTY;

  private int readIndex;
  private int writeIndex;

  /** The incomplete lines of standard output and standard error. */
  private final @Nullable LogLine[] partialLines = new LogLine[2];

  private long lastTimestamp;

  /**
   * @param framed whether the stream is framed, which is the case if the task has no TTY
   * @param detailed whether log details follow the timestamp
   */
  LogDecoder(LoggedTask task, boolean framed, boolean detailed) {
    this.task = task;
    this.framed = framed;
    this.detailed = detailed;
  }

  /** Thrown when the engine reports an error mid-stream or sends data that is not a log stream. */
  static final class InvalidLogStreamException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvalidLogStreamException(String message) {
      super(message, null, false, false);
    }
  }

  /** Returns the number of buffered bytes that have not been decoded yet. */
  int bufferedBytes() {
    return writeIndex - readIndex;
  }

  /**
   * Returns the timestamp of the last line in nanoseconds since the epoch, or 0 if no line has been
   * decoded yet.
   */
  long lastTimestamp() {
    return lastTimestamp;
  }

  void feed(Buffer chunk) {
    if (data.length - writeIndex < chunk.length()) {
      int size = bufferedBytes() + chunk.length();
      byte[] target =
          size <= data.length / 2 ? data : new byte[Math.max(size, 2 * bufferedBytes())];
      System.arraycopy(data, readIndex, target, 0, bufferedBytes());
      writeIndex -= readIndex;
      readIndex = 0;
      data = target;
    }
    chunk.getBytes(data, writeIndex);
    writeIndex += chunk.length();
  }

  /**
   * Returns the next line if it has been received completely.
   *
   * @throws InvalidLogStreamException if the data is not a valid log stream
   */
  Optional<LogLine> next() {
    while (lines.isEmpty() && (framed ? decodeFrame() : decodeRaw(false))) {
      if (ProxyService.isProxy(task.name())) {
        lines.removeIf(
            line -> line.error() && RELOAD_NOTICE.matcher(line.text().toString()).find());
      }
    }
    return Optional.ofNullable(lines.poll());
  }

  /**
   * Returns the next line after the stream has ended, treating any remaining data as the final
   * lines.
   */
  Optional<LogLine> nextAfterEnd() {
    Optional<LogLine> next = next();
    if (next.isPresent()) {
      return next;
    }
    while (!framed && lines.isEmpty() && decodeRaw(true)) {
      // In an unframed stream, the last line may not end with a line feed.
    }
    for (int stream = 0; stream < partialLines.length; stream++) {
      LogLine line = partialLines[stream];
      if (line != null) {
        partialLines[stream] = null;
        lines.add(terminate(line));
      }
    }
    return Optional.ofNullable(lines.poll());
  }

  private boolean decodeFrame() {
    if (bufferedBytes() < HEADER_BYTES) {
      return false;
    }
    int length = ByteBuffer.wrap(data).getInt(readIndex + 4);
    int stream = Byte.toUnsignedInt(data[readIndex]);
    if (length < 0 || length > MAX_FRAME_BYTES || stream > ENGINE_ERROR) {
      throw new InvalidLogStreamException("the engine sent an invalid log stream");
    }
    if (bufferedBytes() < HEADER_BYTES + length) {
      return false;
    }
    readIndex += HEADER_BYTES;
    if (stream == KEEP_ALIVE && length == 0) {
      return true;
    }
    if (stream == ENGINE_ERROR) {
      throw new InvalidLogStreamException(
          new String(data, readIndex, length, StandardCharsets.UTF_8).strip());
    }
    consumePart(stream == STDERR, prefix(readIndex + length), readIndex + length);
    return true;
  }

  /**
   * Decodes one part of an unframed stream. A part ends at a line feed or at the engine's part
   * size.
   */
  private boolean decodeRaw(boolean ended) {
    LinePrefix prefix = prefix(Math.min(writeIndex, readIndex + PART_BYTES));
    int limit = Math.min(writeIndex, prefix.end() + PART_BYTES);
    for (int i = prefix.end(); i < limit; i++) {
      if (data[i] == '\n') {
        consumePart(false, prefix, i + 1);
        return true;
      }
    }
    if (limit - prefix.end() == PART_BYTES || ended && bufferedBytes() > 0) {
      consumePart(false, prefix, limit);
      return true;
    }
    return false;
  }

  /**
   * The timestamp and details that precede a line's text, and the offset at which the text starts.
   */
  private record LinePrefix(long nanos, String details, int end) {}

  /**
   * Parses a line's prefix. If the line has no timestamp, it is treated entirely as text and
   * inherits the previous line's timestamp.
   */
  private LinePrefix prefix(int end) {
    int timestampEnd = indexOfSpace(readIndex, end);
    OptionalLong nanos =
        timestampEnd < 0 ? OptionalLong.empty() : LogTime.parse(data, readIndex, timestampEnd);
    int text = detailed && nanos.isPresent() ? indexOfSpace(timestampEnd + 1, end) : timestampEnd;
    return nanos.isEmpty() || text < 0
        ? new LinePrefix(lastTimestamp, "", readIndex)
        : new LinePrefix(
            nanos.getAsLong(),
            text > timestampEnd + 1
                ? new String(
                    data, timestampEnd + 1, text - timestampEnd - 1, StandardCharsets.UTF_8)
                : "",
            text + 1);
  }

  /** Searches only the current line. Otherwise, short lines would take quadratic time. */
  private int indexOfSpace(int start, int end) {
    for (int i = start; i < end && data[i] != '\n'; i++) {
      if (data[i] == ' ') {
        return i;
      }
    }
    return -1;
  }

  /** Consumes the data up to the given offset as a complete or partial line. */
  private void consumePart(boolean error, LinePrefix prefix, int end) {
    int length = end - prefix.end();
    Buffer text = Buffer.buffer(length).appendBytes(data, prefix.end(), length);
    boolean continues = text.length() >= PART_BYTES && !endsWithNewline(text);
    readIndex = end;
    lastTimestamp = prefix.nanos();
    int stream = error ? 1 : 0;
    LogLine line = partialLines[stream];
    partialLines[stream] = null;
    if (line == null) {
      line = new LogLine(task, lastTimestamp, error, prefix.details(), text, false);
    } else {
      line.text().appendBuffer(text);
    }
    if (!continues) {
      lines.add(terminate(line));
    } else if (line.text().length() < MAX_LINE_BYTES) {
      partialLines[stream] = line;
    } else {
      lines.add(line);
      partialLines[stream] =
          new LogLine(task, line.nanos(), error, line.details(), Buffer.buffer(), true);
    }
  }

  private static boolean endsWithNewline(Buffer text) {
    return text.length() > 0 && text.getByte(text.length() - 1) == '\n';
  }

  /**
   * Appends a line feed if it is missing. Some log drivers drop the end of a long line, and a
   * task's last line may not have one.
   */
  private static LogLine terminate(LogLine line) {
    if (!endsWithNewline(line.text())) {
      line.text().appendByte((byte) '\n');
    }
    return line;
  }
}
