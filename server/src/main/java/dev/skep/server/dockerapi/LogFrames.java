package dev.skep.server.dockerapi;

import dev.skep.api.Id;
import dev.skep.server.ops.logs.LogGap;
import dev.skep.server.ops.logs.LogLine;
import dev.skep.server.ops.logs.LogQuery;
import dev.skep.server.ops.logs.LogSink;
import dev.skep.server.ops.logs.LogTime;
import dev.skep.server.ops.logs.LoggedTask;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes logs in the format that {@code docker service logs} expects: one frame per line, or raw
 * text if the service has a TTY.
 */
final class LogFrames implements LogSink {
  private static final int STDOUT = 1;
  private static final int STDERR = 2;

  /**
   * Stream type for errors. Clients exit with an error when they read such a frame, so it must be
   * the last one.
   */
  private static final int SYSTEM_ERROR = 3;

  /** Lines are buffered and sent in chunks of about this many bytes. */
  private static final int CHUNK_BYTES = 32 * 1024;

  private static final String INCOMPLETE_STREAM_PREFIX =
      "Error grabbing logs: "
          + DockerErrors.rpc(
              "Unknown",
              "warning: incomplete log stream. some logs could not be retrieved for the following"
                  + " reasons: ");

  private final HttpServerResponse response;
  private final LogQuery query;
  private final boolean framed;
  private final boolean timestamps;
  private final List<LogGap> gaps = new ArrayList<>();
  private Buffer chunk = Buffer.buffer();

  /**
   * Creates a writer for one response.
   *
   * @param framed whether to multiplex the stream, which is the case if the service has no TTY
   * @param timestamps whether to prefix each line with its timestamp
   */
  LogFrames(HttpServerResponse response, LogQuery query, boolean framed, boolean timestamps) {
    this.response = response;
    this.query = query;
    this.framed = framed;
    this.timestamps = timestamps;
  }

  @Override
  public boolean isFull() {
    return response.writeQueueFull();
  }

  @Override
  public void line(LogLine line) {
    StringBuilder prefix = new StringBuilder();
    // Clients that request details expect the prefix in every frame, including continuation lines.
    if (timestamps && (query.details() || !line.continued())) {
      prefix.append(LogTime.format(line.nanos())).append(' ');
    }
    if (query.details()) {
      prefix.append(taskAttributes(line.task()));
      if (!line.details().isEmpty()) {
        prefix.append(',').append(line.details());
      }
      prefix.append(' ');
    }
    writeFrame(line.error() ? STDERR : STDOUT, prefix.toString(), line.text());
  }

  private static String taskAttributes(LoggedTask task) {
    return "com.docker.swarm.node.id="
        + task.node()
        + ",com.docker.swarm.service.id="
        + task.service()
        + ",com.docker.swarm.task.id="
        + task.id();
  }

  private void writeFrame(int stream, String prefix, Buffer text) {
    Buffer prefixBytes = Buffer.buffer(prefix);
    if (framed) {
      chunk.appendInt(stream << 24).appendInt(prefixBytes.length() + text.length());
    }
    chunk.appendBuffer(prefixBytes).appendBuffer(text);
    if (chunk.length() >= CHUNK_BYTES) {
      flush();
    }
  }

  /**
   * Reports missing logs. In follow mode, a warning is written to the task's output so that the
   * stream can continue. Otherwise, the error is reported at the end of the stream.
   */
  @Override
  public void gap(LogGap gap) {
    // Swarm skips the log of a removed container.
    if (!query.follow() && !(gap instanceof LogGap.Deleted)) {
      gaps.add(gap);
      return;
    }
    switch (gap) {
      case LogGap.NodeUnreachable unavailable -> warn(unavailable.task(), unavailable);
      case LogGap.Interrupted interrupted -> warn(interrupted.task(), interrupted);
      case LogGap.Unreadable unreadable -> warn(unreadable.task(), unreadable);
      case LogGap.NotScheduled _,
          LogGap.TooManyLogs _,
          LogGap.Unlisted _,
          LogGap.TooManyListed _,
          LogGap.Deleted _,
          LogGap.Truncated _ -> {
        // There is no task yet to attribute the warning to.
      }
    }
  }

  private void warn(LoggedTask task, LogGap gap) {
    long now = System.currentTimeMillis() * 1_000_000;
    Buffer text = Buffer.buffer("warning: " + gap.message() + "\n");
    line(new LogLine(task, now, true, "", text, false));
  }

  @Override
  public void flush() {
    if (chunk.length() > 0 && !response.closed()) {
      response.write(chunk);
      chunk = Buffer.buffer();
    }
  }

  @Override
  public void end() {
    if (!gaps.isEmpty()) {
      String reasons = gaps.stream().map(LogFrames::reason).collect(Collectors.joining(", "));
      writeFrame(SYSTEM_ERROR, INCOMPLETE_STREAM_PREFIX, Buffer.buffer(reasons + "\n"));
      flush();
    }
    if (!response.closed()) {
      response.end();
    }
  }

  /** Returns the reason why logs are missing, using Swarm's wording where it has an equivalent. */
  private static String reason(LogGap gap) {
    return switch (gap) {
      case LogGap.NotScheduled unscheduled ->
          "task " + unscheduled.task() + " has not been scheduled";
      case LogGap.NodeUnreachable unavailable ->
          node(unavailable.task().node()) + "is not available";
      case LogGap.Interrupted interrupted ->
          node(interrupted.task().node()) + "disconnected unexpectedly";
      case LogGap.Unreadable unreadable ->
          "task " + unreadable.task().id() + ": " + unreadable.reason();
      case LogGap.TooManyLogs _,
          LogGap.Unlisted _,
          LogGap.TooManyListed _,
          LogGap.Deleted _,
          LogGap.Truncated _ ->
          gap.message();
    };
  }

  private static String node(Id id) {
    return "node " + id + " ";
  }
}
