package dev.skep.cli.command;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.EventStream;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.logs.LogTimeParser;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep events}, which prints the event history and exits. */
@Command(name = "events", description = "Show the past events of the cluster or an object")
final class EventsCommand extends ClientCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "STACK|SERVICE|NODE",
      description =
          "Object whose events to show, even a removed one; write KIND/NAME for another kind of object")
  private String target = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Show events since a timestamp (such as 2026-01-31T12:00:00Z) or a relative time (such as 1h)")
  private String since = "";

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Show events until a timestamp or a relative time")
  private String until = "";

  @Option(
      names = "--reason",
      paramLabel = "REASON",
      split = ",",
      description = "Show only events with one of these reasons, such as TaskFailed")
  private List<String> reasons = new ArrayList<>();

  @Option(names = "--warnings", description = "Show only warnings")
  private boolean warnings;

  @Option(names = "--all", description = "Also show intermediate steps")
  private boolean all;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text or json")
  private WatchCommand.Format format = WatchCommand.Format.text;

  @Override
  public Integer call() {
    Instant now = now();
    Instant start = LogTimeParser.parse("--since", since, now).orElse(Instant.EPOCH);
    Instant end = LogTimeParser.parse("--until", until, now).orElse(Instant.MAX);
    if (!since.isEmpty() && end.isBefore(start)) {
      throw CliException.usage(
          "--until %s is before --since %s; swap the two values".formatted(until, since));
    }
    String query =
        "since=%s&summary=%s&warnings=%s".formatted(start, !all && reasons.isEmpty(), warnings)
            + (until.isEmpty() ? "" : "&until=" + end)
            + (reasons.isEmpty()
                ? ""
                : "&reason=" + DaemonClient.encode(String.join(",", reasons)));
    List<Tree> events =
        history(daemon(), target, query).stream()
            .filter(entry -> matches(RecordMapper.read(entry, WatchEntry.class), end))
            .toList();
    if (format == WatchCommand.Format.json) {
      println(JsonWriter.pretty(Tree.of(events)));
    } else {
      events.forEach(entry -> WatchCommand.print(this, format, entry));
    }
    return ok();
  }

  /** Applies the filters that a manager of skep 0.1 ignores. Its events have no category. */
  private boolean matches(WatchEntry entry, Instant end) {
    return !entry.category().isEmpty()
        || (!entry.at().isAfter(end) && (reasons.isEmpty() || reasons.contains(entry.summary())));
  }

  /**
   * Returns past events, oldest first. A watch sends them before its first event ID.
   *
   * @param target the object, or empty for the whole cluster
   */
  static List<Tree> history(DaemonClient daemon, String target) {
    return history(daemon, target, "summary=true&since=" + Instant.EPOCH);
  }

  private static List<Tree> history(DaemonClient daemon, String target, String query) {
    String path =
        "/watch?" + query + (target.isEmpty() ? "" : "&ref=" + DaemonClient.encode(target));
    List<Tree> entries = new ArrayList<>();
    try (EventStream events = daemon.events(path)) {
      while (true) {
        EventStream.Event event =
            events
                .next()
                .orElseThrow(() ->
                    new CliException(
                        ExitCode.UNREACHABLE,
                        "skepd closed the connection; run the command again"));
        if (event.event().equals("change")) {
          entries.add(event.data());
        }
        if (!event.id().isEmpty()) {
          return entries;
        }
      }
    }
  }
}
