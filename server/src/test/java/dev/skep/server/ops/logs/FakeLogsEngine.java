package dev.skep.server.ops.logs;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** A fake of the Docker Engine's container logs endpoint. */
public final class FakeLogsEngine {
  /** The engine's timestamp format, which always has nine fractional digits. */
  private static final DateTimeFormatter TIMESTAMP =
      new DateTimeFormatterBuilder().appendInstant(9).toFormatter();

  /** The URIs of the requests received so far. */
  public final List<String> requests = new CopyOnWriteArrayList<>();

  private final Map<String, List<LogRecord>> logs = new HashMap<>();
  private final Map<String, List<Follower>> followers = new HashMap<>();

  private final Set<String> unreadable = new HashSet<>();
  private final Set<String> removed = new HashSet<>();
  private boolean down;

  private record LogRecord(int stream, String time, String text) {}

  private record Follower(HttpServerResponse response, boolean framed, boolean detailed) {
    void send(LogRecord line) {
      String text = line.time() + (detailed ? "  " : " ") + line.text() + "\n";
      Buffer head = Buffer.buffer().appendInt(line.stream() << 24).appendInt(text.length());
      response.write((framed ? head : Buffer.buffer()).appendString(text));
    }
  }

  public void addTo(Router router) {
    router.getWithRegex(".*/containers/(?<id>[^/]+)/logs").handler(this::logs);
  }

  /**
   * Appends a line to a container's log, timestamped the given number of seconds after the start of
   * 2026.
   */
  public void write(String container, int stream, int second, String text) {
    write(container, stream, Instant.parse("2026-01-01T00:00:00Z").plusSeconds(second), text);
  }

  /** Appends a line with the given timestamp to a container's log. */
  public synchronized void write(String container, int stream, Instant time, String text) {
    LogRecord line = new LogRecord(stream, TIMESTAMP.format(time), text);
    logs.computeIfAbsent(container, _ -> new ArrayList<>()).add(line);
    followers.getOrDefault(container, List.of()).forEach(it -> it.send(line));
  }

  /** Makes requests for a container's logs fail. */
  public synchronized void makeUnreadable(String container) {
    unreadable.add(container);
  }

  /** Removes a container without archiving its log. */
  public synchronized void remove(String container) {
    removed.add(container);
  }

  /** Makes all requests fail as they do on a node whose engine is down. */
  public synchronized void stop() {
    down = true;
  }

  private synchronized void logs(RoutingContext context) {
    requests.add(context.request().uri());
    if (down) {
      context.response().setStatusCode(503).end("{\"message\":\"the engine is down\"}");
      return;
    }
    String id = context.pathParam("id");
    List<LogRecord> lines = logs.getOrDefault(id, List.of());
    if (removed.contains(id)) {
      context.response().setStatusCode(404).end("{\"message\":\"No such container\"}");
      return;
    }
    if (unreadable.contains(id)) {
      context.response().setStatusCode(501).end("{\"message\":\"no reading here\"}");
      return;
    }
    boolean detailed = context.request().getParam("details") != null;
    boolean terminal = lines.stream().anyMatch(line -> line.text().endsWith("\r"));
    Follower follower = new Follower(context.response().setChunked(true), !terminal, detailed);
    context.response().writeHead();
    lines.forEach(follower::send);
    if (context.request().getParam("follow") == null) {
      context.response().end();
    } else {
      followers.computeIfAbsent(id, _ -> new ArrayList<>()).add(follower);
    }
  }
}
