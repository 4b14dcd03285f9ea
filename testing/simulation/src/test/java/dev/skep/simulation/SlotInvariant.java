package dev.skep.simulation;

import static dev.skep.api.value.TaskState.READY;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.TaskIds;
import dev.skep.simulation.SimEngine.Container;
import dev.skep.simulation.SimEngine.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that a slot has at most one desired task and one running container. Two are allowed during
 * a start-first replacement (see {@link StartFirstTracker}), but never three.
 *
 * <p>Otherwise, a task may start while its predecessor could still be running only if the
 * predecessor is on a node that is down or did not stop within a minute. Such a predecessor is
 * excluded from further checks.
 */
final class SlotInvariant implements Invariant {
  private final Set<Id> excluded = new HashSet<>();
  private final StartFirstTracker startFirst = new StartFirstTracker();

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Task task) -> {
          startFirst.track(task, commit.before(), commit.after());
          checkSingleDesiredTask(task, commit);
          checkSlotCount(task, commit);
          if (task.desired() != READY) {
            checkStart(task, commit);
          }
        }
        case Change.Updated(Task before, Task after)
            when before.desired() == READY
                && after.desired().isAfter(READY)
                && after.shouldRun() -> {
          startFirst.track(after, commit.before(), commit.after());
          checkStart(after, commit);
        }
        // The node has been down for so long that the task is no longer counted, whether or not it
        // is still running.
        case Change.Updated(Task ignored, Task after) when after.state() == TaskState.ORPHANED ->
            excluded.add(after.id());
        case Change.Deleted(Task task) -> checkDeletion(task, commit);
        default -> {}
      }
    }
  }

  /** The restored state cannot wait for the tasks that it lacks. */
  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    lost.tasks()
        .filter(task -> restored.task(task.id()).map(Task::node).isEmpty())
        .forEach(task -> excluded.add(task.id()));
  }

  private void checkSingleDesiredTask(Task task, Commit commit) {
    List<Task> desired =
        otherTasksInSlot(task, commit.after()).stream().filter(Task::shouldRun).toList();
    long before = otherTasksInSlot(task, commit.before()).stream().filter(Task::shouldRun).count();
    int maxOthers = startFirst.allowsOverlap(task.id()) ? 1 : 0;
    // Replacing one of two desired tasks does not increase the count, even if the policy no longer
    // allows two.
    if (task.shouldRun() && desired.size() > maxOthers && desired.size() >= before) {
      throw new InvariantViolation(
          "a slot has at most one desired task",
          TraceFormatter.describe(task)
              + " shares its slot with "
              + desired.stream().map(TraceFormatter::describe).toList());
    }
  }

  /** Checks that a slot is added only if the current spec requires it. */
  private static void checkSlotCount(Task task, Commit commit) {
    OptionalLong replicas =
        commit
            .before()
            .spec(task.service())
            .map(ServiceSpec::replicas)
            .orElse(OptionalLong.empty());
    if (replicas.isEmpty()) {
      return;
    }
    long after = desiredSlotCount(task.service(), commit.after());
    if (after > replicas.getAsLong() && after > desiredSlotCount(task.service(), commit.before())) {
      throw new InvariantViolation(
          "slots are added only for the current spec",
          TraceFormatter.describe(task)
              + " results in "
              + after
              + " slots instead of "
              + replicas.getAsLong());
    }
  }

  private static long desiredSlotCount(Id service, ClusterState state) {
    return state
        .tasksOfService(service)
        .filter(task -> task.shouldRun() && !task.canary())
        .map(Task::slotKey)
        .distinct()
        .count();
  }

  private static List<Task> otherTasksInSlot(Task task, ClusterState state) {
    return state
        .tasksInSlot(task.service(), task.slotKey())
        .filter(other -> !other.id().equals(task.id()))
        .sorted(Comparator.comparing(Task::id))
        .toList();
  }

  /**
   * Checks that a task that may still be running is deleted only if its node is down or removed.
   */
  private void checkDeletion(Task task, Commit commit) {
    startFirst.remove(task);
    if (task.node() == null || task.state().isTerminal()) {
      return;
    }
    if (!isLost(commit.before(), task.node()) && !isLost(commit.after(), task.node())) {
      throw new InvariantViolation(
          "tasks that may be running are not deleted", TraceFormatter.describe(task));
    }
    excluded.add(task.id());
  }

  private void checkStart(Task task, Commit commit) {
    if (commit.after().task(task.id()).filter(Task::shouldRun).isEmpty()) {
      return;
    }
    for (Task other : otherTasksInSlot(task, commit.after())) {
      if (other.node() == null || other.state().isTerminal() || neverRuns(other, commit.before())) {
        continue;
      }
      boolean lost = isLost(commit.before(), other.node()) || isLost(commit.after(), other.node());
      if (!lost && wasDesired(other, commit.before()) && startFirst.allowsOverlap(task.id())) {
        continue;
      }
      ContainerSpec old =
          commit.after().serviceRevision(other.revision()).orElseThrow().spec().task().container();
      Duration timeout = Collections.max(List.of(Duration.ofMinutes(1), old.maxStopDuration()));
      boolean waited = !commit.committed().at().isBefore(task.meta().createdAt().plus(timeout));
      if (!lost && !waited && !isFencedOff(other, commit)) {
        throw new InvariantViolation(
            "a task waits for its predecessor to stop",
            TraceFormatter.describe(task) + " started alongside " + TraceFormatter.describe(other));
      }
      excluded.add(other.id());
    }
    checkRestartDelay(task, commit);
  }

  /**
   * Returns whether a singleton's lease has expired, measured from the time that its shutdown was
   * requested.
   */
  private static boolean isFencedOff(Task other, Commit commit) {
    return commit
        .after()
        .serviceRevision(other.revision())
        .flatMap(revision -> revision.spec().task().isolation().singletonLease())
        .filter(lease ->
            !other.shouldRun()
                && !commit.committed().at().isBefore(other.meta().updatedAt().plus(lease)))
        .isPresent();
  }

  /**
   * Returns whether the task was still desired before the commit that starts another task in its
   * slot.
   */
  private static boolean wasDesired(Task other, ClusterState before) {
    return before.task(other.id()).filter(Task::shouldRun).isPresent();
  }

  /**
   * Returns whether the task was assigned and shut down in the same commit, so that it never runs.
   */
  private static boolean neverRuns(Task other, ClusterState before) {
    return !other.shouldRun() && before.task(other.id()).filter(t -> t.node() == null).isPresent();
  }

  private static boolean isLost(ClusterState state, Id node) {
    return state.node(node).map(n -> n.status().state() == Node.State.DOWN).orElse(true);
  }

  /**
   * Returns whether a new rollout was requested after the task was abandoned. The next task is then
   * not a restart.
   */
  private static boolean isRetriedByNewRollout(Task terminated, ClusterState state) {
    return terminated.abandonedInRevision() > 0
        && state
            .service(terminated.service())
            .filter(service -> service.rollout() > terminated.abandonedInRevision())
            .isPresent();
  }

  /**
   * An update can keep an older task running, whose replacement follows a newer, failed task. The
   * older task has not exited on its own if its node has stopped it.
   */
  private static boolean replacesLiveTask(Task task, Commit commit) {
    return otherTasksInSlot(task, commit.before()).stream()
        .filter(Task::shouldRun)
        .filter(other -> !other.state().isTerminal() || other.state() == TaskState.SHUTDOWN)
        .anyMatch(other -> commit.after().task(other.id()).filter(Task::shouldRun).isEmpty());
  }

  /** Checks that the restart delay has elapsed if the task's predecessor exited on its own. */
  private static void checkRestartDelay(Task task, Commit commit) {
    ClusterState state = commit.before();
    Optional<Task> terminated =
        otherTasksInSlot(task, commit.after()).stream()
            .filter(other ->
                Slot.replacement(TaskIds.INITIAL, other, task.revision(), READY)
                    .id()
                    .equals(task.id()))
            .findFirst()
            .filter(other -> exitedOnItsOwn(other, task) && !other.isAbandonedMove())
            .filter(other -> !isRetriedByNewRollout(other, state))
            .filter(_ -> !replacesLiveTask(task, commit))
            .filter(other -> wasTerminalWhenPlanned(other, commit))
            // A node that was drained at planning time can be active again at the commit.
            .filter(other ->
                Stream.of(state, commit.planned().map(plan -> plan.baseState()).orElse(state))
                    .allMatch(
                        it -> it.node(nodeOf(other)).filter(n -> !n.evictsTasks()).isPresent()));
    Optional<ServiceSpec> spec = commit.after().spec(task.service());
    Optional<ServiceSpec> earlier =
        terminated.flatMap(e -> commit.after().serviceRevision(e.revision())).map(r -> r.spec());
    // The spec may have changed since the plan was computed, so also check the spec from planning
    // time.
    Optional<ServiceSpec> planned =
        commit.planned().map(plan -> plan.baseState()).orElse(state).spec(task.service());
    if (spec.isEmpty()
        || planned.isEmpty()
        || earlier.isEmpty()
        || !spec.get().hasSameTaskConfig(earlier.get())
        || !planned.get().hasSameTaskConfig(earlier.get())) {
      return;
    }
    java.time.Duration delay = spec.get().task().restart().delay();
    if (commit.committed().at().isBefore(terminated.get().status().at().plus(delay))) {
      throw new InvariantViolation(
          "restarts wait for the restart delay",
          TraceFormatter.describe(task) + " started at " + commit.committed().at());
    }
  }

  /**
   * Returns whether the task had already terminated when the plan was computed. A task that
   * terminates later does not delay that plan.
   */
  private static boolean wasTerminalWhenPlanned(Task other, Commit commit) {
    return commit
        .planned()
        .flatMap(plan -> plan.baseState().task(other.id()))
        .filter(seen -> !seen.state().isTerminal())
        .isEmpty();
  }

  private static Id nodeOf(Task task) {
    return task.node() == null ? task.id() : task.node();
  }

  private static boolean exitedOnItsOwn(Task other, Task next) {
    boolean exited =
        switch (other.state()) {
          case COMPLETE, FAILED, REJECTED -> true;
          default -> false;
        };
    return exited && !other.status().at().isAfter(next.meta().createdAt());
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    Map<ServiceSlot, List<Container>> running = new HashMap<>();
    for (SimHost host : hosts) {
      if (isLost(state, host.node())) {
        continue;
      }
      for (Container container : host.engine().containers()) {
        if (container.phase() == Phase.RUNNING && !excluded.contains(container.task().id())) {
          ServiceSlot serviceSlot = ServiceSlot.of(container, state);
          List<Container> containers =
              running.computeIfAbsent(serviceSlot, key -> new ArrayList<>(1));
          containers.add(container);
          checkConcurrentContainers(containers, state);
        }
      }
    }
  }

  private void checkConcurrentContainers(List<Container> containers, ClusterState state) {
    boolean allowed =
        containers.stream().anyMatch(one -> startFirst.allowsOverlap(one.task().id()));
    if (containers.size() > (allowed ? 2 : 1)) {
      throw new InvariantViolation(
          "a slot has at most one running container",
          containers.stream().map(one -> describe(state, one)).toList().toString());
    }
  }

  private static String describe(ClusterState state, Container container) {
    return state
        .task(container.task().id())
        .map(TraceFormatter::describe)
        .orElse("a container of unknown task " + container.task().id());
  }

  /** Identifies one slot of a service. */
  private record ServiceSlot(Id service, SlotKey slot) {
    static ServiceSlot of(Container container, ClusterState state) {
      AssignedTask task = container.task();
      SlotKey slot =
          state
              .task(task.id())
              .map(Task::slotKey)
              .orElseGet(() -> new SlotKey(task.slot(), task.slot() == 0 ? task.node() : null));
      return new ServiceSlot(task.service(), slot);
    }
  }
}
