package dev.skep.controllers.nodeavailability;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Marks the tasks of a node that has been down for a long time as {@code orphaned}, as Swarm does.
 * This applies to all tasks that are still assigned to or running on the node, and releases their
 * reservations, ports and addresses. Tasks that are pinned to the node by a volume are exempt until
 * they are marked for removal.
 */
public final class OrphanedTaskController implements Controller<Id, OrphanedTaskController.View> {
  /** Maximum number of tasks orphaned in one plan, so that the plan fits in one transaction. */
  static final int MAX_TASKS_PER_PLAN = 1_000;

  /**
   * A node that is down.
   *
   * @param since the time at which the node went down
   * @param timeout the time after which its tasks are orphaned
   * @param tasks its non-terminal tasks, truncated if there are too many for one plan
   */
  public record View(Node node, Instant since, Duration timeout, List<Task> tasks) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.nodes().filter(OrphanedTaskController::isDown).map(Node::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Node before, Node after)
          when before.status().state() != after.status().state() ->
          Set.of(after.id());
      // A node can be marked down between the scheduling decision and its commit.
      case Change.Updated(Task before, Task after) when before.node() == null ->
          Optional.ofNullable(after.node())
              .flatMap(state::node)
              .filter(OrphanedTaskController::isDown)
              .map(Node::id)
              .stream()
              .collect(Collectors.toSet());
      case Change.Updated(Cluster before, Cluster after)
          when !before.spec().orphanTimeout().equals(after.spec().orphanTimeout()) ->
          allKeys(state, Observations.none()).collect(Collectors.toSet());
      default -> Set.of();
    };
  }

  private static boolean isDown(Node node) {
    return node.status().state() == Node.State.DOWN;
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    Optional<Node> node = state.node(key);
    @Nullable Instant since = node.map(n -> n.status().downSince()).orElse(null);
    if (node.isEmpty() || since == null) {
      return Optional.empty();
    }
    List<Task> tasks =
        state
            .tasksOnNode(key)
            .filter(task -> !task.state().isTerminal() && !guardsVolume(PlacedTask.of(task, state)))
            .sorted(Comparator.comparing(Task::id))
            .limit(MAX_TASKS_PER_PLAN + 1L)
            .toList();
    Duration timeout = state.settings().orphanTimeout();
    return tasks.isEmpty()
        ? Optional.empty()
        : Optional.of(new View(node.get(), since, timeout, tasks));
  }

  /**
   * Returns whether a task must stay assigned, so that its replacement cannot start on the same
   * volume while its container is still running when the node returns.
   */
  private static boolean guardsVolume(PlacedTask placed) {
    return placed.isOnVolumeNode() && !placed.isMarkedForRemoval();
  }

  @Override
  public Plan plan(View view, Instant now) {
    Instant deadline = view.since().plus(view.timeout());
    if (now.isBefore(deadline)) {
      return Plan.requeueAt(deadline);
    }
    List<Task> tasks = view.tasks().stream().limit(MAX_TASKS_PER_PLAN).toList();
    String reason = "node has been down since " + view.since();
    List<Mutation> mutations = new ArrayList<>();
    for (Task task : tasks) {
      mutations.add(
          new Mutation.ReportTask(task.id(), null, Task.Status.of(TaskState.ORPHANED, reason)));
    }
    String count = tasks.size() + (tasks.size() == 1 ? " task" : " tasks");
    mutations.add(
        event(view.node(), EventReason.TASKS_ORPHANED, "orphaned " + count + "; " + reason));
    boolean hasMore = view.tasks().size() > tasks.size();
    return Plan.of(mutations).withRequeueAt(hasMore ? Optional.of(now) : Optional.empty());
  }
}
