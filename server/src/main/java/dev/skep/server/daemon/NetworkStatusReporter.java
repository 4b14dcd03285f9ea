package dev.skep.server.daemon;

import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.agent.SessionMessage.NetworkReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the node's network status once per session and after each change. Thread-safe. */
final class NetworkStatusReporter {
  /**
   * Time for which a condition must last before it is reported. Each report is a Raft write, and
   * most failures are repaired by the next attempt.
   */
  static final Duration MIN_CONDITION_AGE = Duration.ofSeconds(3);

  private static final Logger LOG = LoggerFactory.getLogger(NetworkStatusReporter.class);

  private final Supplier<Optional<NodeNetworkStatus>> source;
  private final Supplier<List<Condition>> pathConditions;
  private final PreviousProblems previous;
  private final LongSupplier nanoTime;
  private final Map<Condition, Long> firstSeen = new HashMap<>();
  private List<Condition> logged = List.of();
  private Optional<NodeNetworkStatus> reported = Optional.empty();

  /**
   * Creates a reporter.
   *
   * @param source returns the current status, or empty if the node has none; must not block
   * @param pathConditions returns the problems that the probes have already confirmed and logged
   * @param previous keeps the reported problems across a restart
   */
  NetworkStatusReporter(
      Supplier<Optional<NodeNetworkStatus>> source,
      Supplier<List<Condition>> pathConditions,
      PreviousProblems previous,
      LongSupplier nanoTime) {
    this.previous = previous;
    this.pathConditions = pathConditions;
    this.source = source;
    this.nanoTime = nanoTime;
  }

  /** Returns the current status, without the conditions that have only just appeared. */
  synchronized Optional<NodeNetworkStatus> status() {
    return source
        .get()
        .map(status ->
            status.withConditions(
                Stream.concat(pathConditions.get().stream(), lasting(status.conditions()).stream())
                    .toList()))
        .map(status -> previous.addTo(status, nanoTime.getAsLong()));
  }

  /** Returns the given conflicting ports, and after a restart also those not yet checked again. */
  synchronized List<Node.Port> conflictingPorts(List<Node.Port> detected) {
    return previous.addTo(detected);
  }

  private List<Condition> lasting(List<Condition> conditions) {
    long now = nanoTime.getAsLong();
    firstSeen.keySet().retainAll(conditions);
    List<Condition> lasting =
        conditions.stream()
            .filter(condition ->
                // This condition explains conflicting ports, which are reported immediately.
                condition.type() == Condition.Type.OPEN_FILE_LIMIT
                    || now - firstSeen.computeIfAbsent(condition, _ -> now)
                        >= MIN_CONDITION_AGE.toNanos())
            .toList();
    lasting.stream()
        .filter(condition -> !logged.contains(condition))
        .forEach(condition -> LOG.warn("{}", condition.message()));
    logged = lasting;
    return lasting;
  }

  /** Repeats the report, because the previous session may have lost it. */
  synchronized void onSessionStart() {
    reported = Optional.empty();
  }

  /** Returns the report to send, or empty if the manager already has the current status. */
  synchronized Optional<NetworkReport> poll() {
    Optional<NodeNetworkStatus> current = status();
    if (current.equals(reported)) {
      return Optional.empty();
    }
    reported = current;
    return current.map(NetworkReport::new);
  }
}
