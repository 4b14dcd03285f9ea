package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.EvictionCause;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that rebalancing never lowers the number of serving tasks, leaves tasks with local state
 * alone, starts each task on the chosen node, and ends.
 */
final class RebalanceInvariant implements Invariant {
  private final Set<String> observed = new TreeSet<>();

  /** Returns the kinds of outcomes that occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    ClusterState planned =
        commit.planned().map(PlannedTransaction::baseState).orElse(commit.before());
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Task task) when task.moveTarget() != null -> checkStart(task, planned);
        case Change.Updated(Task before, Task after) when before.eviction() != after.eviction() ->
            checkStop(after, planned, commit.after());
        case Change.Updated(Task before, Task after)
            when before.node() == null
                && after.node() != null
                && after.moveTarget() != null
                && desiredPeers(after, planned).findAny().isPresent() ->
            require(after.node().equals(after.moveTarget()), "a move uses its target", after);
        case Change.Updated(Service _, Service after) when after.rebalance() != null ->
            observed.add(after.rebalance().state().name());
        default -> {}
      }
    }
  }

  private static void checkStart(Task task, ClusterState planned) {
    ServiceSpec spec = planned.spec(task.service()).orElseThrow();
    require(
        spec.mode() instanceof Mode.Replicated
            && spec.task().isolation().lease() == null
            && !VolumeUse.pinsVolumes(spec),
        "pinned, singleton, global and job tasks are not moved",
        task);
    Task old = desiredPeers(task, planned).findFirst().orElseThrow();
    require(old.state() == TaskState.RUNNING, "only running tasks are moved", task);
    require(
        !spec.task().placement().spread().isEmpty()
            || hasWeights(spec, planned)
            || countOn(old.node(), task, planned) - countOn(task.moveTarget(), task, planned) > 1,
        "every move is a strict gain",
        task);
  }

  /** Returns whether a preference of this or another service can outweigh the number of tasks. */
  private static boolean hasWeights(ServiceSpec spec, ClusterState state) {
    return !spec.task().placement().prefer().isEmpty()
        || state
            .services()
            .flatMap(it -> state.spec(it.id()).stream())
            .anyMatch(other ->
                Stream.concat(
                        other.task().placement().affinity().stream(),
                        other.task().placement().antiAffinity().stream())
                    .anyMatch(rule ->
                        rule.weight() > 0
                            && (other.equals(spec) || rule.service().equals(spec.name()))));
  }

  /** Counts the service's slots that are on a node or are being moved to it. */
  private static long countOn(@Nullable Id node, Task task, ClusterState state) {
    return state
        .tasksOfService(task.service())
        .filter(Task::shouldRun)
        .collect(
            Collectors.toMap(
                Task::slotKey,
                it -> it,
                BinaryOperator.maxBy(Comparator.comparingLong(it -> it.meta().version()))))
        .values()
        .stream()
        .filter(
            other -> Objects.equals(node, other.node() == null ? other.moveTarget() : other.node()))
        .count();
  }

  private void checkStop(Task task, ClusterState planned, ClusterState after) {
    if (task.eviction() == EvictionCause.REBALANCED) {
      observed.add("moved");
      require(
          desiredPeers(task, planned).anyMatch(peer -> peer.state() == TaskState.RUNNING),
          "a moved task stops only after its replacement is running",
          task);
      // A scale-down in this commit removes both tasks.
      boolean removed = after.task(task.id()).orElseThrow().desired() == TaskState.REMOVE;
      require(
          removed || desiredPeers(task, after).findAny().isPresent(),
          "a move keeps one of its tasks",
          task);
    } else if (task.isAbandonedMove()) {
      observed.add("abandoned");
      require(task.moveTarget() != null, "an abandoned move keeps the old task", task);
    }
  }

  private static Stream<Task> desiredPeers(Task task, ClusterState state) {
    return state
        .tasksInSlot(task.service(), task.slotKey())
        .filter(other -> other.shouldRun() && !other.id().equals(task.id()));
  }

  private static void require(boolean condition, String rule, Task task) {
    if (!condition) {
      throw new InvariantViolation(rule, TraceFormatter.describe(task));
    }
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    world
        .consensus()
        .state()
        .services()
        .filter(service -> service.rebalance() != null && service.rebalance().isInProgress())
        .forEach(service -> problem.accept(service.meta().name() + " is still being rebalanced"));
  }
}
