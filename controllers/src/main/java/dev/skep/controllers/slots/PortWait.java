package dev.skep.controllers.slots;

import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The wait for a running task to open its routed ports. Its predecessor stays during that time.
 *
 * @param closed the closed port, or empty if the node has not checked the task yet
 */
public record PortWait(Task task, Optional<ClosedPort> closed, Instant deadline) {
  /**
   * How long a task has to open its ports. It is shorter than the time for which an apply waits.
   */
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Interval at which a wait is checked again, because the checks are not stored. */
  public static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

  /** Returns a task's wait. A late report does not count as an open port. */
  public static Optional<PortWait> of(
      ClusterState state, Observations observations, PlacedTask placed) {
    Task task = placed.task();
    if (task.state() != TaskState.RUNNING || state.featureLevel() < FeatureLevel.RELEASE_DEFAULTS) {
      return Optional.empty();
    }
    Optional<NodeNetworkStatus> stored = placed.node().map(it -> it.description().network());
    Optional<NodeNetworkStatus> observed =
        placed
            .node()
            .flatMap(it -> observations.node(it.id()))
            .map(it -> it.description().network());
    Optional<ClosedPort> closed =
        observed.or(() -> stored).stream()
            .flatMap(network -> network.closedPorts().stream())
            .filter(port -> port.tasks().contains(task.id()))
            .findFirst();
    boolean unchecked =
        state.spec(task.service()).orElseThrow().isProxied()
            && observed
                .map(it -> it.checksPorts() && !it.checkedTasks().contains(task.id()))
                .orElseGet(stored::isPresent);
    return Optional.ofNullable(task.status().runningSince())
        .filter(_ -> closed.isPresent() || unchecked)
        .map(since -> new PortWait(task, closed, since.plus(TIMEOUT)));
  }

  /** Returns the wait that keeps a serving task, unless it has a closed port too. */
  public static Optional<PortWait> keeping(
      ClusterState state, Observations observations, PlacedTask old, PlacedTask replacement) {
    return of(state, observations, replacement)
        .filter(_ -> old.task().isServing() && !old.equals(replacement))
        .filter(_ -> of(state, observations, old).flatMap(PortWait::closed).isEmpty());
  }

  /** Returns the reason for the wait, if a port is known to be closed. */
  public Optional<Reason> reason() {
    return closed.map(it ->
        ReasonCode.PORT_AWAITED.of(
            it.port(), deadline.truncatedTo(ChronoUnit.SECONDS), listening(it)));
  }

  /** Returns the failure of the task, if a port has stayed closed until the deadline. */
  public Optional<Reason> failure(Instant now) {
    return closed
        .filter(_ -> !now.isBefore(deadline))
        .map(it -> ReasonCode.PORT_NOT_OPENED.of(task.id(), it.port(), listening(it)));
  }

  private static String listening(ClosedPort closed) {
    return closed.listening().stream()
        .map(port -> port == closed.port() ? port + " of another address" : port.toString())
        .collect(Collectors.joining(", "));
  }
}
