package dev.skep.server.ops.logs;

import dev.skep.api.wire.rest.NodeLog;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects logs on the nodes by name, because their stacks, services and tasks may no longer exist.
 *
 * @param stacks stack names
 * @param services service names or IDs
 * @param tasks task IDs, their prefixes of at least 12 characters, or names such as {@code web.2}
 * @param since omits containers that exited before this time
 * @param until omits containers that were created after this time
 * @param failed whether to select only the archived logs of failed tasks
 */
public record LogSelector(
    Set<String> stacks,
    Set<String> services,
    Set<String> tasks,
    Optional<Instant> since,
    Optional<Instant> until,
    boolean failed) {
  /** The length of the IDs in listings. A shorter prefix could select unrelated tasks. */
  private static final int MIN_PREFIX_LENGTH = 12;

  /** The engine can timestamp a container's last lines after it has recorded the exit. */
  private static final Duration EXIT_MARGIN = Duration.ofMinutes(1);

  /** Selects the failures of a service. */
  static LogSelector failuresOf(String service) {
    return new LogSelector(
        Set.of(), Set.of(service), Set.of(), Optional.empty(), Optional.empty(), true);
  }

  /** Returns whether nothing is selected. */
  public boolean isEmpty() {
    return stacks.isEmpty() && services.isEmpty() && tasks.isEmpty();
  }

  /** Returns whether a log is selected. */
  public boolean matches(NodeLog log) {
    boolean named =
        stacks.contains(log.stack())
            || services.contains(log.service())
            || services.contains(log.serviceId())
            || tasks.stream().anyMatch(task -> isTask(log, task));
    return named
        && (!failed || !log.error().isEmpty())
        && since.filter(log.endedAt().plus(EXIT_MARGIN)::isBefore).isEmpty()
        && until.filter(log.createdAt()::isAfter).isEmpty();
  }

  private static boolean isTask(NodeLog log, String task) {
    return (task.length() >= MIN_PREFIX_LENGTH && log.task().startsWith(task))
        || (log.name().equals(task) && !log.service().equals(task));
  }

  /** Returns the path at which a node's daemon lists these logs, relative to the API's prefix. */
  String path() {
    return Stream.of(
            stacks.stream().map(name -> "stack=" + encode(name)),
            services.stream().map(name -> "service=" + encode(name)),
            tasks.stream().map(name -> "task=" + encode(name)),
            since.stream().map(time -> "since=" + encode(time.toString())),
            until.stream().map(time -> "until=" + encode(time.toString())))
        .flatMap(parameters -> parameters)
        .collect(Collectors.joining("&", "/node/logs?failed=" + failed + "&", ""));
  }

  static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
