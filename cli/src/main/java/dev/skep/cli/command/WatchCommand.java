package dev.skep.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.EventStream;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Reconnector;
import dev.skep.cli.command.logs.LogTimeParser;
import dev.skep.cli.text.WatchFormatter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep watch}, which streams what the cluster does and why. */
@Command(
    name = "watch",
    description = "Follow the events of the cluster, a stack, a service or a node")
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

  @Parameters(
      arity = "0..1",
      paramLabel = "STACK|SERVICE|NODE",
      description =
          "Object to watch; write KIND/NAME for another kind of object, or if names collide")
  private String target = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Also show past events since a timestamp (such as 2026-01-31T12:00:00Z) or a relative"
              + " time (such as 1h)")
  private String since = "";

  @Option(names = "--warnings", description = "Show only warnings")
  private boolean warnings;

  @Option(names = "--all", description = "Show every state change and every repeat of an event")
  private boolean all;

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
    Optional<Instant> start = LogTimeParser.parse("--since", since, now());
    if (start.isPresent() && after != null) {
      throw CliException.usage("--since and --after cannot be used together");
    }
    DaemonClient cluster = clusterClient();
    Reconnector reconnector = new Reconnector(invocation(), cluster);
    // Stop when standard output is closed, as in 'skep watch | head'.
    while (!invocation().out().checkError()) {
      try (EventStream events = cluster.events(path(start))) {
        follow(events);
        reconnector.onConnected();
      } catch (DaemonException e) {
        if (reconnector.isRetryable(e) && reconnector.awaitNextAttempt()) {
          continue;
        }
        throw after == null
            ? e
            : e.withMessage(e.getMessage() + "; resume with '" + resumeCommand() + "'");
      }
    }
    return ok();
  }

  private String path(Optional<Instant> start) {
    return "/watch?summary="
        + !all
        + (target.isEmpty() ? "" : "&ref=" + DaemonClient.encode(target))
        + (warnings ? "&warnings=true" : "")
        + (after == null ? start.map(time -> "&since=" + time).orElse("") : "&after=" + after);
  }

  private String resumeCommand() {
    return "skep watch"
        + (target.isEmpty() ? "" : " " + target)
        + (warnings ? " --warnings" : "")
        + (all ? " --all" : "")
        + " --after "
        + after;
  }

  /**
   * Prints events until the stream ends, and records the revision from which the next stream
   * resumes.
   */
  private void follow(EventStream events) {
    openedAt = now();
    // With --since, the watch can resume only after the last past event has arrived.
    if (after == null && since.isEmpty()) {
      after = events.startRevision().orElse(null);
    }
    List<Tree> pending = new ArrayList<>();
    while (!invocation().out().checkError()) {
      Optional<EventStream.Event> event = next(events);
      if (event.isEmpty()) {
        requireProgress();
        return;
      }
      show(event.get(), pending);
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

  /**
   * Prints entries only when an event ID has arrived. A resumed stream repeats everything after the
   * last ID, so entries that were printed earlier could appear twice.
   *
   * @param pending the entries since the last ID: those of one commit, or the past events
   */
  private void show(EventStream.Event event, List<Tree> pending) {
    if (event.event().equals(ErrorResponse.COMPACTED)) {
      throw CliException.failed(
          event.data().at("message").text()
              + " (the earliest available is --after "
              + event.data().at("oldest").text()
              + ")");
    }
    if (event.event().equals("change")) {
      pending.add(event.data());
    }
    if (!event.id().isEmpty()) {
      pending.forEach(entry -> print(this, format, entry));
      pending.clear();
      after = Long.valueOf(event.id());
      receivedEvent = true;
    }
  }

  /** Prints a watch entry as one line. */
  static void print(ClientCommand command, Format format, Tree entry) {
    Invocation invocation = command.invocation();
    if (format == Format.json) {
      command.println(JsonWriter.compact(entry));
    } else {
      new WatchFormatter(command.now().atZone(ZoneId.systemDefault()), invocation.useColor())
          .format(RecordMapper.read(entry, WatchEntry.class))
          .ifPresent(line -> invocation.out().writeBytes((line + "\n").getBytes(UTF_8)));
    }
  }
}
