package dev.skep.cli.command.logs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.TaskLogLine;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.EventStream;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Reconnector;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Prints log lines as they arrive. If the connection to the daemon is lost, it reconnects and
 * requests the missing lines, so that no lines are lost when skepd restarts.
 */
final class LogFollower {

  /**
   * Amount of time by which a resumed log request overlaps the previous one. The overlap is needed
   * because lines from different tasks can arrive out of order.
   */
  private static final Duration RESUME_OVERLAP = Duration.ofSeconds(5);

  /**
   * Maximum time by which the resume point can lag behind the newest log line. A task whose last
   * line is older than this is assumed to be idle.
   */
  private static final Duration MAX_RESUME_LAG = Duration.ofMinutes(10);

  private final Invocation invocation;
  private final DaemonClient daemon;
  private final LogFormatter formatter;
  private final boolean separateStderr;

  /** Timestamp of the last line received from each task. Only a reconnection parses it. */
  private final Map<String, String> lastLineTimes = new HashMap<>();

  /**
   * Timestamp of the last line printed for each task before the connection was lost. Used to skip
   * duplicates.
   */
  private Map<String, String> printedBeforeReconnect = Map.of();

  private final Instant started;

  private final Reconnector reconnector;
  private boolean hasUnreadLogs;
  private boolean hasArchiveErrors;
  private boolean hasReadErrors;

  /**
   * Creates a follower.
   *
   * @param separateStderr whether the containers' standard error is printed to standard error
   */
  LogFollower(
      Invocation invocation, DaemonClient daemon, LogFormatter formatter, boolean separateStderr) {
    this.invocation = invocation;
    this.daemon = daemon;
    this.formatter = formatter;
    this.separateStderr = separateStderr;
    this.reconnector = new Reconnector(invocation, daemon);
    this.started = invocation.clock().instant();
  }

  /**
   * Prints logs until they are complete or standard output is closed.
   *
   * @param path the API path that selects the logs
   * @param tail the number of initial lines per task; empty for all
   * @param complete returns whether the logs are complete when the daemon ends the stream
   */
  void read(String path, Optional<Instant> since, Optional<Long> tail, BooleanSupplier complete)
      throws InterruptedException {
    String initialQuery =
        since.map(time -> "&since=" + time).orElse("")
            + tail.map(lines -> "&tail=" + lines).orElse("");
    boolean onlyNew = tail.filter(lines -> lines == 0).isPresent();
    String query = initialQuery;
    while (!tryRead(path + query, complete)) {
      awaitReconnect();
      printedBeforeReconnect = Map.copyOf(lastLineTimes);
      if (!lastLineTimes.isEmpty() || onlyNew) {
        Instant resumeFrom =
            lastLineTimes.isEmpty() ? started : resumePoint().minus(RESUME_OVERLAP);
        query = "&since=" + since.filter(resumeFrom::isBefore).orElse(resumeFrom);
      }
    }
  }

  /** Returns whether the daemon has reported a log that it could not read completely. */
  boolean hasUnreadLogs() {
    return hasUnreadLogs;
  }

  /** Returns whether a node has failed to read an archived log. */
  boolean hasArchiveErrors() {
    return hasArchiveErrors;
  }

  /** Returns whether a log that is known to exist was not read completely. */
  boolean hasReadErrors() {
    return hasReadErrors;
  }

  private boolean tryRead(String path, BooleanSupplier complete) {
    try (EventStream events = daemon.events(path)) {
      reconnector.onConnected();
      return readAll(events) || complete.getAsBoolean();
    } catch (DaemonException e) {
      if (reconnector.isRetryable(e)) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Returns the time up to which the logs of all tasks have been received. One task may lag behind
   * the others.
   */
  private Instant resumePoint() {
    Instant oldest =
        lastLineTimes.values().stream().map(Instant::parse).min(Instant::compareTo).orElse(started);
    Instant newest =
        lastLineTimes.values().stream().map(Instant::parse).max(Instant::compareTo).orElse(started);
    Instant limit = newest.minus(MAX_RESUME_LAG);
    return oldest.isBefore(limit) ? limit : oldest;
  }

  private void awaitReconnect() throws InterruptedException {
    if (!reconnector.awaitNextAttempt()) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "%s is still unreachable; resume on another manager with --since %s"
              .formatted(daemon.describeTarget(), resumePoint()));
    }
  }

  /**
   * Prints events until the stream ends. Returns true if standard output was closed, as in {@code
   * skep logs web | head}.
   */
  private boolean readAll(EventStream events) {
    while (!invocation.out().checkError()) {
      Optional<EventStream.Event> event = events.next();
      if (event.isEmpty()) {
        return false;
      }
      switch (event.get().event()) {
        case "line" -> show(RecordMapper.read(event.get().data(), TaskLogLine.class));
        case "missing" -> {
          var notice = RecordMapper.read(event.get().data(), TaskLogLine.MissingLogsNotice.class);
          hasUnreadLogs |= notice.unread();
          hasArchiveErrors |= notice.archiveError();
          hasReadErrors |= notice.readError();
          warn(notice.message());
        }
        default -> {
          // Ignore event types from newer versions of skepd.
        }
      }
    }
    return true;
  }

  private void show(TaskLogLine line) {
    String lastPrinted = printedBeforeReconnect.get(line.task());
    if (lastPrinted != null && !Instant.parse(line.time()).isAfter(Instant.parse(lastPrinted))) {
      return;
    }
    lastLineTimes.put(line.task(), line.time());
    PrintStream out = separateStderr && line.isError() ? invocation.err() : invocation.out();
    formatter.separator(line).ifPresent(text -> out.print(forDisplay(text, false)));
    out.writeBytes(forDisplay(formatter.format(line), line.partial()).getBytes(UTF_8));
    if (out.equals(invocation.err())) {
      out.flush();
    }
  }

  /** A pipe gets a container's output unchanged. On a terminal, it can only color its own line. */
  private String forDisplay(String text, boolean partial) {
    String shown = invocation.terminal() ? ControlCharacters.escapeStyledText(text) : text;
    return partial ? shown : shown + "\n";
  }

  private void warn(String message) {
    invocation.out().flush();
    invocation.printNotice("warning: " + message);
  }
}
