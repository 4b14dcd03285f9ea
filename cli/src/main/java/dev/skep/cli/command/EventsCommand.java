package dev.skep.cli.command;

import dev.skep.api.wire.json.Tree;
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
      description = "Object whose events to show; write KIND/NAME for another kind of object")
  private String target = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Show events since a timestamp (such as 2026-01-31T12:00:00Z) or a relative time (such as 1h)")
  private String since = "";

  @Option(names = "--warnings", description = "Show only warnings")
  private boolean warnings;

  @Option(names = "--all", description = "Also show intermediate steps")
  private boolean all;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text, or json (one object per line)")
  private WatchCommand.Format format = WatchCommand.Format.text;

  @Override
  public Integer call() {
    Instant start = LogTimeParser.parse("--since", since, now()).orElse(Instant.EPOCH);
    history(daemon(), target, start, warnings, all)
        .forEach(entry -> WatchCommand.print(this, format, entry));
    return ok();
  }

  /**
   * Returns past events, oldest first. A watch sends them before its first event ID.
   *
   * @param target the object, or empty for the whole cluster
   * @param warnings whether to select only warnings
   * @param all whether to include intermediate steps
   */
  static List<Tree> history(
      DaemonClient daemon, String target, Instant since, boolean warnings, boolean all) {
    String path =
        "/watch?since=%s&summary=%s&warnings=%s".formatted(since, !all, warnings)
            + (target.isEmpty() ? "" : "&ref=" + DaemonClient.encode(target));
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
