package dev.skep.cli.command.logs;

import static java.util.stream.Collectors.joining;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.Suggestions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class for the commands that show container logs. */
abstract class LogCommand extends ClientCommand {
  @Option(
      names = {"-f", "--follow"},
      description = "Follow log output until interrupted")
  private boolean follow;

  @Option(
      names = {"-n", "--tail"},
      paramLabel = "LINES",
      description = "Number of lines to show from the end of each task's log (default: all)")
  private String tail = "all";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Show logs since a timestamp (such as 2026-01-31T12:00:00Z) or a relative time (such as"
              + " 10m)")
  private String since = "";

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Show logs before a timestamp or a relative time")
  private String until = "";

  @Option(
      names = {"-t", "--timestamps"},
      description = "Show timestamps")
  private boolean timestamps;

  @Option(names = "--details", description = "Show extra details provided by the logging driver")
  private boolean details;

  @Option(names = "--raw", description = "Print the raw log output without formatting")
  private boolean raw;

  @Option(names = "--no-prefix", description = "Do not prefix lines with the task name")
  private boolean noPrefix;

  @Option(
      names = "--grep",
      paramLabel = "REGEX",
      description =
          "Only show lines that match a regular expression in RE2 syntax (matches are highlighted on a terminal)")
  private @Nullable String grep;

  private final boolean separateStderr;
  private final List<String> kinds;

  /**
   * Creates a log command.
   *
   * @param separateStderr whether a container's standard error is printed to standard error instead
   *     of standard output
   * @param kinds the object kinds that an argument can name, most likely first
   */
  LogCommand(boolean separateStderr, String... kinds) {
    this.separateStderr = separateStderr;
    this.kinds = List.of(kinds);
  }

  /** Returns the names or IDs of the objects whose logs are shown. */
  protected abstract List<String> references();

  /** Resolves an argument to an object and returns the query parameter that selects it. */
  private String selector(DaemonClient daemon, String reference) {
    String name = DaemonClient.encode(reference);
    for (String kind : kinds) {
      if (exists(() -> daemon.get("/" + kind + "s/" + name))) {
        return kind + "=" + name;
      }
    }
    // The nodes can still have the logs of an object that has been removed.
    for (String kind : kinds) {
      if (exists(() -> daemon.events("/logs?tail=0&" + kind + "=" + name).close())) {
        return kind + "=" + name;
      }
    }
    String others = String.join(", ", kinds.subList(0, kinds.size() - 1));
    String conjunction = kinds.size() > 2 ? ", or " : others.isEmpty() ? "" : " or ";
    throw CliException.failed(
        "no such "
            + others
            + conjunction
            + kinds.getLast()
            + ": "
            + reference
            + Suggestions.similarService(daemon, reference));
  }

  @Override
  public Integer call() throws InterruptedException {
    Optional<String> filter = Optional.ofNullable(grep).filter(text -> !text.isEmpty());
    Optional<Instant> end = LogTimeParser.parse("--until", until, now());

    DaemonClient daemon = follow ? clusterClient() : daemon();
    boolean colored = invocation().useColor() && !raw;
    LogFormatter formatter =
        new LogFormatter(!raw && !noPrefix, timestamps, details, colored, filter);
    String path =
        "/logs?"
            + references().stream().map(name -> selector(daemon, name)).collect(joining("&"))
            + (follow ? "&follow=true" : "")
            + (details ? "&details=true" : "")
            + filter.map(text -> "&grep=" + DaemonClient.encode(text)).orElse("")
            + end.map(time -> "&until=" + time).orElse("");
    LogFollower follower = new LogFollower(invocation(), daemon, formatter, separateStderr);
    try (var _ = invocation().interrupts().register(this::exitOnInterrupt)) {
      follower.read(path, since(), tail(), () -> !follow || end.filter(now()::isAfter).isPresent());
    } catch (DaemonException e) {
      if (filter.isPresent() && e.hasCode(ErrorResponse.INVALID)) {
        throw CliException.usage("--grep: " + e.error().message());
      }
      throw e;
    }
    if (filter.isPresent() && follower.hasUnreadLogs()) {
      throw CliException.failed(
          "the search is incomplete, because some logs were not read; see the warnings above");
    } else if (follower.hasArchiveErrors() || (!follow && follower.hasReadErrors())) {
      throw CliException.failed(
          "the output is incomplete, because some logs were not read; see the warnings above");
    }
    return ok();
  }

  /**
   * Exits with status 0 on Ctrl-C, which is the normal way to stop following. No cleanup is needed.
   */
  private void exitOnInterrupt() {
    invocation().out().flush();
    Runtime.getRuntime().halt(ok());
  }

  private static boolean exists(Runnable request) {
    try {
      request.run();
      return true;
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return false;
      }
      throw e;
    }
  }

  private Optional<Instant> since() {
    return LogTimeParser.parse("--since", since, now());
  }

  private Optional<Long> tail() {
    if (tail.equals("all")) {
      return Optional.empty();
    }
    if (!tail.matches("\\d{1,18}")) {
      throw CliException.usage(
          "invalid --tail value '" + tail + "': use a non-negative integer or 'all'");
    }
    return Optional.of(Long.valueOf(tail));
  }
}
