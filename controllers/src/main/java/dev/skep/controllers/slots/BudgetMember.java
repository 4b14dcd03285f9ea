package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A slot that a {@link DisruptionBudget} covers.
 *
 * @param slot the slot, which has no tasks if its replica has not been created yet
 */
public record BudgetMember(Service service, Slot slot) {
  /** Time for the other members to elect a leader and become ready again after a planned stop. */
  public static final Duration SETTLE_TIME = Duration.ofSeconds(30);

  /** The availability of a member, from best to worst. */
  public enum Status {
    /** A task serves on a node that is ready, and nothing has begun to stop it. */
    AVAILABLE,
    /**
     * A task served when its node last reported. The member counts as unavailable, but stopping it
     * is still a disruption. After an election, every member has this status.
     */
    UNCONFIRMED,
    /** No task serves, so the member can always be replaced. */
    UNAVAILABLE
  }

  /** Returns the ID of the slot. */
  public SlotId id() {
    return new SlotId(service.id(), slot.key());
  }

  /** Returns a name such as {@code db.2}, or {@code db.node-1} for a global service. */
  public String name() {
    return service.meta().name() + "." + slot.label();
  }

  /** Returns the status of the member's best task. */
  public Status status() {
    return statusWithout(Set.of());
  }

  /** Returns the status after the tasks with the given IDs have stopped. */
  Status statusWithout(Set<Id> stopped) {
    return slot.desiredTasks().stream()
        .filter(placed -> !stopped.contains(placed.task().id()))
        .map(BudgetMember::statusOf)
        .min(Comparator.naturalOrder())
        .orElse(Status.UNAVAILABLE);
  }

  private static Status statusOf(PlacedTask placed) {
    if (!placed.task().isServing() || placed.isInterrupted() || placed.isDisplaced()) {
      return Status.UNAVAILABLE;
    }
    return placed.node().filter(node -> node.status().state() == Node.State.READY).isPresent()
        ? Status.AVAILABLE
        : Status.UNCONFIRMED;
  }

  /**
   * Returns whether a task was ready earlier, and only its readiness check makes it unavailable.
   */
  boolean hasLostReadiness(Task task) {
    return task.state() == TaskState.RUNNING
        && task.status().awaitsReadiness()
        && status() == Status.UNAVAILABLE
        && slot.desiredTasks().stream().noneMatch(it -> it.isInterrupted() || it.isDisplaced());
  }

  /**
   * Returns whether a planned stop of the member is in progress or recent.
   *
   * @param stopped the IDs of the tasks that are about to stop
   */
  boolean isSettling(Set<Id> stopped, Instant now) {
    Instant since = now.minus(SETTLE_TIME);
    return slot.tasks().stream()
        .anyMatch(placed -> {
          Task task = placed.task();
          // A short task history can leave the replacement as the only sign of an update.
          return task.shouldRun()
              ? stopped.contains(task.id())
                  || (task.partOfRollout()
                      && Objects.requireNonNullElse(
                              task.status().runningSince(), task.status().at())
                          .isAfter(since))
              : placed.mayBeRunning()
                  || (task.state() == TaskState.SHUTDOWN && task.status().at().isAfter(since));
        });
  }

  /** Returns the node that the member runs on, or that its slot or volume confines it to. */
  public Optional<Node> node(ClusterState state) {
    Optional<Task> task = slot.newestDesired().map(PlacedTask::task);
    return Optional.ofNullable(slot.key().node())
        .or(() -> task.map(Task::node))
        .or(() ->
            task.flatMap(it -> VolumeUse.bindings(state, it).stream().findFirst())
                .map(Volume::node))
        .or(() -> task.flatMap(it -> HostPathPins.find(state, it)).map(HostPathUse::node))
        .flatMap(state::node);
  }

  /** Returns the drained or paused node without which the member cannot start. */
  Optional<Node> inactiveNode(ClusterState state) {
    return node(state)
        .filter(node -> node.availability() != Node.Availability.ACTIVE)
        .filter(_ -> slot.newestDesired().flatMap(PlacedTask::node).isEmpty());
  }

  /** Returns the name of a member that counts against the budget, followed by the cause. */
  public String describe(ClusterState state) {
    return name() + " (" + describeNode(state).orElseGet(() -> describeTask(state)) + ")";
  }

  private Optional<String> describeNode(ClusterState state) {
    return node(state)
        .filter(node -> node.status().state() != Node.State.READY)
        .map(node -> node.meta().name() + (node.isDown() ? " is down" : " is not connected"))
        .or(() ->
            inactiveNode(state)
                .map(
                    node -> node.meta().name() + (node.isDrained() ? " is drained" : " is paused")))
        .map("node "::concat);
  }

  private String describeTask(ClusterState state) {
    if (status() == Status.AVAILABLE) {
      return "being replaced";
    }
    boolean started =
        slot.hasRunningTask()
            || slot.desiredTasks().stream().anyMatch(it -> it.task().status().awaitsReadiness());
    return slot.desiredTasks().stream()
        .flatMap(placed -> VolumeUse.bindings(state, placed.task()).stream())
        .filter(Volume::blocksTasks)
        .findFirst()
        .map(volume -> "its volume is " + volume.activity())
        .orElse(started ? "not ready" : "not running");
  }
}
