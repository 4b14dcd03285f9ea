package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.controllers.Observations;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an old task next to its running replacement until there is evidence that the release works.
 * A failure in that time needs no restart of the old version. It applies if skep has chosen the
 * order.
 *
 * @param provenAt when the first new task has been monitored, or empty if no task is kept
 * @param awaitsCheck whether only a node's check of the routed ports shows that a new task works
 */
record Overlap(Observations observations, Optional<Instant> provenAt, boolean awaitsCheck) {
  /** How long an old task waits for a node's first report about the ports of its replacement. */
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(30);

  /** Limits how long a long monitoring period delays the other slots. */
  private static final Duration MAX_MONITOR = Duration.ofSeconds(30);

  /**
   * How long a task without a health check has to open the ports of its routes. It is shorter than
   * the time for which an apply waits.
   */
  private static final Duration PORT_TIMEOUT = Duration.ofMinutes(3);

  static Overlap of(Rollout rollout, Observations observations) {
    ServiceSpec spec = rollout.service().spec();
    @Nullable HealthCheck check = spec.task().container().healthCheck();
    boolean applies =
        spec.defaulted().updateOrder()
            && rollout.policy().order() == Order.START_FIRST
            && rollout.status().state() == UpdateStatus.State.UPDATING
            && rollout.policy().onFailure() != FailureAction.CONTINUE
            && !rollout.replacesFailingTasks();
    Duration monitor = Collections.min(List.of(rollout.policy().monitor(), MAX_MONITOR));
    return new Overlap(
        observations,
        applies ? rollout.firstStart().map(it -> it.plus(monitor)) : Optional.empty(),
        spec.isProxied() && (check == null || check.test().contains("NONE")));
  }

  /** A routed port that a new task has not opened, unlike its predecessor. */
  record AwaitedPort(Task task, ClosedPort closed, Instant deadline) {
    Reason reason() {
      return ReasonCode.PORT_AWAITED.of(
          closed.port(), deadline.truncatedTo(ChronoUnit.SECONDS), listening());
    }

    Reason failure() {
      return ReasonCode.PORT_NOT_OPENED.of(task.id(), closed.port(), listening());
    }

    private String listening() {
      return closed.listening().stream()
          .map(port -> port == closed.port() ? port + " of another address" : port.toString())
          .collect(Collectors.joining(", "));
    }
  }

  /** Returns whether the older task of a slot stays although its replacement is running. */
  boolean holds(Slot slot, Instant now) {
    return overlaps(slot)
        && (now.isBefore(provenAt.orElseThrow())
            || awaitedPort(slot).isPresent()
            || isUnchecked(slot.desiredTasks().getLast(), now));
  }

  /** A late report must not count as an open port. */
  private boolean isUnchecked(PlacedTask next, Instant now) {
    @Nullable Node node = next.node().orElse(null);
    if (!awaitsCheck
        || node == null
        || node.description().network() == null
        || !now.isBefore(
            Objects.requireNonNull(next.task().status().runningSince()).plus(REPORT_TIMEOUT))) {
      return false;
    }
    return observedNetwork(node)
        .map(it -> it.checksPorts() && !it.checkedTasks().contains(next.task().id()))
        .orElseGet(() ->
            observations.node(node.id()).isPresent() || node.status().state() != Node.State.READY);
  }

  private Optional<NodeNetworkStatus> observedNetwork(Node node) {
    return observations.node(node.id()).map(it -> it.description().network());
  }

  private boolean overlaps(Slot slot) {
    List<PlacedTask> tasks = slot.desiredTasks();
    return provenAt.isPresent()
        && tasks.size() == 2
        && tasks.getLast().task().status().runningSince() != null
        && tasks.getLast().task().partOfRollout()
        && tasks.getFirst().task().isServing()
        && !tasks.getFirst().needsReplacement();
  }

  /** Returns the port for which a slot keeps its older task. */
  Optional<AwaitedPort> awaitedPort(Slot slot) {
    if (!overlaps(slot)) {
      return Optional.empty();
    }
    PlacedTask next = slot.desiredTasks().getLast();
    Instant deadline =
        Objects.requireNonNull(next.task().status().runningSince()).plus(PORT_TIMEOUT);
    return closedPorts(next)
        .filter(it ->
            closedPorts(slot.desiredTasks().getFirst()).noneMatch(old -> old.port() == it.port()))
        .map(port -> new AwaitedPort(next.task(), port, deadline))
        .findFirst();
  }

  private Stream<ClosedPort> closedPorts(PlacedTask placed) {
    return placed.node().stream()
        .flatMap(node ->
            observedNetwork(node)
                .or(() -> Optional.ofNullable(node.description().network()))
                .stream())
        .flatMap(network -> network.closedPorts().stream())
        .filter(closed -> closed.tasks().contains(placed.task().id()));
  }
}
