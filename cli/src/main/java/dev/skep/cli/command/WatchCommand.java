package dev.skep.cli.command;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.EventStream;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Reconnector;
import dev.skep.cli.text.WatchFormatter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code skep watch}, which streams cluster changes and their reasons. */
@Command(name = "watch", description = "Stream cluster changes and their reasons in real time")
final class WatchCommand extends ClientCommand {
  /**
   * Minimum time that a watch stream without events must stay open to count as healthy. A stream
   * that closes sooner is treated as rejected by the daemon.
   */
  private static final Duration MIN_STREAM_DURATION = Duration.ofSeconds(1);

  /** Output formats. */
  enum Format {
    text,
    json
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text, or json (one object per line)")
  private Format format = Format.text;

  @Option(
      names = "--after",
      paramLabel = "REVISION",
      description = "Start after this revision (default: show only new changes)")
  private @Nullable Long after;

  private Instant openedAt = Instant.MIN;
  private boolean receivedEvent;

  @Override
  public Integer call() throws InterruptedException {
    DaemonClient cluster = clusterClient();
    Reconnector reconnector = new Reconnector(invocation(), cluster);
    // Stop when standard output is closed, as in 'skep watch | head'.
    while (!invocation().out().checkError()) {
      try (EventStream events = cluster.events(path())) {
        follow(events);
        reconnector.onConnected();
      } catch (DaemonException e) {
        if (reconnector.isRetryable(e) && reconnector.awaitNextAttempt()) {
          continue;
        }
        throw after == null
            ? e
            : e.withMessage(e.getMessage() + "; resume with 'skep watch --after " + after + "'");
      }
    }
    return ok();
  }

  private String path() {
    return after == null ? "/watch" : "/watch?after=" + after;
  }

  /**
   * Prints events until the stream ends, and records the revision from which the next stream
   * resumes.
   */
  private void follow(EventStream events) {
    openedAt = now();
    after = after == null ? events.startRevision().orElse(null) : after;
    while (!invocation().out().checkError()) {
      Optional<EventStream.Event> event = next(events);
      if (event.isEmpty()) {
        requireProgress();
        return;
      }
      show(event.get());
    }
  }

  /**
   * Returns the next event. A lost connection counts as the end of the stream, so that the caller
   * can fail over to another manager.
   */
  private Optional<EventStream.Event> next(EventStream events) {
    try {
      return events.next();
    } catch (DaemonException e) {
      if (wasStreamHealthy() && e.hasCode(DaemonException.UNREACHABLE)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Fails if the daemon ended the stream immediately, which would otherwise cause an endless
   * reconnect loop.
   */
  private void requireProgress() {
    if (!wasStreamHealthy()) {
      throw new CliException(ExitCode.UNREACHABLE, "skepd closed the watch; run the command again");
    }
    receivedEvent = false;
  }

  private boolean wasStreamHealthy() {
    return receivedEvent || now().isAfter(openedAt.plus(MIN_STREAM_DURATION));
  }

  private void show(EventStream.Event event) {
    if (event.event().equals(ErrorResponse.COMPACTED)) {
      throw CliException.failed(
          event.data().at("message").text()
              + " (the earliest available is --after "
              + event.data().at("oldest").text()
              + ")");
    }
    println(
        format == Format.json
            ? JsonWriter.compact(event.data())
            : WatchFormatter.format(
                RecordMapper.read(event.data(), WatchEntry.class), ZoneId.systemDefault()));
    if (!event.id().isEmpty()) {
      after = Long.valueOf(event.id());
      receivedEvent = true;
    }
  }
}
