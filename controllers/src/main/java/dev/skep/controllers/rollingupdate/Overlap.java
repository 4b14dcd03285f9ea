package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an old task next to its running replacement until there is evidence that the release works.
 * A failure in that time needs no restart of the old version. It applies if skep has chosen the
 * order.
 *
 * @param provenAt when the first new task has been monitored, or empty if no task is kept
 */
record Overlap(ClusterState state, Optional<Instant> provenAt) {
  /** Limits how long a long monitoring period delays the other slots. */
  private static final Duration MAX_MONITOR = Duration.ofSeconds(30);

  /** How long a task without a health check has to open the ports of its routes. */
  private static final Duration PORT_TIMEOUT = Duration.ofMinutes(1);

  static Overlap of(ClusterState state, Rollout rollout) {
    boolean applies =
        rollout.service().spec().defaulted().updateOrder()
            && rollout.policy().order() == Order.START_FIRST
            && rollout.status().state() == UpdateStatus.State.UPDATING
            && !rollout.replacesFailingTasks();
    Duration monitor = Collections.min(List.of(rollout.policy().monitor(), MAX_MONITOR));
    return new Overlap(
        state, applies ? rollout.firstStart().map(it -> it.plus(monitor)) : Optional.empty());
  }

  /** Returns whether the older task of a slot stays although its replacement is running. */
  boolean holds(Slot slot, Instant now) {
    List<PlacedTask> tasks = slot.desiredTasks();
    if (provenAt.isEmpty() || tasks.size() != 2) {
      return false;
    }
    Task old = tasks.getFirst().task();
    Task next = tasks.getLast().task();
    @Nullable Instant since = next.status().runningSince();
    return since != null
        && next.partOfRollout()
        && old.isServing()
        && !tasks.getFirst().needsReplacement()
        && (now.isBefore(provenAt.get())
            || (now.isBefore(since.plus(PORT_TIMEOUT)) && hasClosedPort(tasks.getLast(), old)));
  }

  /** A node reports ports by service, so a port that the old task never had says nothing. */
  private boolean hasClosedPort(PlacedTask next, Task old) {
    List<Route> routes = state.serviceRevision(old.revision()).orElseThrow().spec().routes();
    return next.node().stream()
        .flatMap(node -> Stream.ofNullable(node.description().network()))
        .flatMap(network -> network.closedPorts().stream())
        .filter(closed -> closed.service().equals(old.service()))
        .anyMatch(closed ->
            !Objects.equals(old.node(), next.task().node())
                || routes.stream().anyMatch(route -> route.port() == closed.port()));
  }
}
