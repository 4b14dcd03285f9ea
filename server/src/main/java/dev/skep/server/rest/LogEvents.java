package dev.skep.server.rest;

import dev.skep.api.wire.rest.TaskLogLine;
import dev.skep.server.http.EventStreams;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.logs.LogGap;
import dev.skep.server.ops.logs.LogLine;
import dev.skep.server.ops.logs.LogPattern;
import dev.skep.server.ops.logs.LogQuery;
import dev.skep.server.ops.logs.LogSession;
import dev.skep.server.ops.logs.LogSink;
import dev.skep.server.ops.logs.LogTime;
import dev.skep.server.ops.watch.EventSink;
import dev.skep.server.ops.watch.SseEncoder;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.RoutingContext;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Streams container logs as server-sent events: one event per line, and one for each log that
 * cannot be read.
 */
final class LogEvents implements LogSink {

  private static final int FLUSH_THRESHOLD_BYTES = 32 * 1024;

  private final EventSink sink;
  private Buffer buffer = Buffer.buffer();

  private LogEvents(EventSink sink) {
    this.sink = sink;
  }

  /** Responds to a request with a log stream. */
  static void open(RequestContext context) {
    RoutingContext request = context.routing();
    if (EventStreams.isWebSocketRequest(request.request())) {
      // A request can only be upgraded to a WebSocket before it has ended.
      request.request().pause();
    }
    LogQuery query = query(context);
    ClusterReader reader = context.reader();
    Future.fromCompletionStage(
            reader
                .latest()
                .thenComposeAsync(state -> LogTargets.resolve(request, reader, state, query)),
            request.vertx().getOrCreateContext())
        .onSuccess(targets -> stream(request, reader, targets, query))
        .onFailure(request::fail);
  }

  private static void stream(
      RoutingContext request, ClusterReader reader, LogTargets targets, LogQuery query) {
    if (request.response().closed()) {
      return;
    }
    EventStreams.open(request.request(), Map.of())
        .onFailure(request::fail)
        .onSuccess(sink -> {
          LogSession session =
              reader.logs(targets.tasks(), targets.listing(), query, new LogEvents(sink));
          sink.onDrain(session::drain);
          EventStreams.keepAlive(request.vertx(), sink, session::close);
        });
  }

  /** Parses the options of a log request. */
  static LogQuery query(RequestContext request) {
    String stream = request.queryParam("stream").orElse("");
    if (!List.of("", "stdout", "stderr").contains(stream)) {
      throw ApiException.invalid(
          "invalid stream=" + stream + ": must be stdout or stderr, or omitted for both");
    }
    return new LogQuery(
        !stream.equals("stderr"),
        !stream.equals("stdout"),
        request.isSet("follow"),
        request.queryParam("since").map(text -> parseTime("since", text)),
        request.queryParam("until").map(text -> parseTime("until", text)),
        request.queryParam("tail").map(LogEvents::parseTail).orElse(OptionalLong.empty()),
        request.isSet("details"),
        request.queryParam("grep").map(LogEvents::parsePattern));
  }

  private static Instant parseTime(String name, String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeException e) {
      throw ApiException.invalid(
          name + "=" + text + " is not a valid time: use a format such as 2026-01-31T12:00:00Z");
    }
  }

  private static OptionalLong parseTail(String text) {
    if (text.matches("\\d{1,18}")) {
      return OptionalLong.of(Long.parseLong(text));
    }
    throw ApiException.invalid("invalid tail=" + text + ": must be a non-negative integer");
  }

  private static LogPattern parsePattern(String text) {
    try {
      return LogPattern.of(text);
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public boolean isFull() {
    return sink.isFull();
  }

  @Override
  public void line(LogLine line) {
    String text = line.text().toString();
    boolean complete = text.endsWith("\n");
    String withoutNewline = complete ? text.substring(0, text.length() - 1) : text;
    appendEvent(
        "line",
        new TaskLogLine(
            LogTime.format(line.nanos()),
            line.task().id().toString(),
            line.task().name(),
            line.task().host(),
            line.error() ? "stderr" : "stdout",
            line.details(),
            withoutNewline.endsWith("\r")
                ? withoutNewline.substring(0, withoutNewline.length() - 1)
                : withoutNewline,
            !complete));
  }

  @Override
  public void gap(LogGap gap) {
    appendEvent(
        "missing",
        new TaskLogLine.MissingLogsNotice(
            gap.message(),
            !(gap instanceof LogGap.NotScheduled || gap instanceof LogGap.Truncated),
            gap instanceof LogGap.Unreadable unreadable && unreadable.archived(),
            gap.isReadError()));
  }

  private void appendEvent(String type, Record data) {
    buffer.appendString(SseEncoder.encode(type, data));
    if (buffer.length() >= FLUSH_THRESHOLD_BYTES) {
      flush();
    }
  }

  @Override
  public void flush() {
    if (buffer.length() > 0) {
      sink.write(buffer);
      buffer = Buffer.buffer();
    }
  }

  @Override
  public void end() {
    flush();
    sink.end();
  }
}
