package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.health.ClusterHealth;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Checks the recorded outcomes of stack revisions. {@link OperationInvariant} checks which revision
 * a rollback restores.
 */
final class StackRevisionInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Stack before, Stack after)) {
        for (Stack.Revision old : before.revisions()) {
          after.revision(old.number()).ifPresent(now -> check(commit, before, after, old, now));
        }
        lastConverged(before)
            .ifPresent(target ->
                require(
                    after.revisions().stream()
                            .anyMatch(it -> it.number() >= target.number() && it.hasConverged())
                        || isLatest(before, target),
                    "the history keeps a rollback target",
                    target));
      }
    }
  }

  private static Optional<Stack.Revision> lastConverged(Stack stack) {
    return stack.revisions().reversed().stream().filter(Stack.Revision::hasConverged).findFirst();
  }

  private static boolean isLatest(Stack stack, Stack.Revision revision) {
    return stack.revisions().getLast().number() == revision.number();
  }

  private static void check(
      Commit commit, Stack before, Stack after, Stack.Revision old, Stack.Revision now) {
    RolloutOutcome from = old.status().outcome();
    RolloutOutcome to = now.status().outcome();
    require(isLatest(before, old) || from == to, "an earlier outcome never changes", now);
    require(
        isLatest(after, now) || to != RolloutOutcome.PROGRESSING,
        "an earlier revision has a final outcome",
        now);
    require(
        !from.isFailure() || to.isFailure() || now.hasConverged(),
        "only convergence ends a failure",
        now);
    // Admission reads a state that the commit does not identify.
    if (now.hasConverged() && !old.hasConverged() && commit.planned().isPresent()) {
      ClusterState state = commit.planned().get().baseState();
      now.services()
          .forEach((name, id) ->
              require(
                  now.alreadyDegraded().contains(name) || !hasFailed(state, id),
                  "a revision that failed has not converged",
                  now));
    }
  }

  /** Returns whether the rollout of a service revision is paused, or was just rolled back. */
  private static boolean hasFailed(ClusterState state, Id revision) {
    ServiceRevision applied = state.serviceRevision(revision).orElseThrow();
    if (state.service(applied.service()).isEmpty()) {
      // A user has removed a service that the revision does not change.
      return false;
    }
    Service service = state.service(applied.service()).orElseThrow();
    return service.revision().equals(revision)
        ? service.hasPausedUpdate()
        : service.number() == applied.number() + 1
            && service.changes().getLast().cause().failure()
            && !service.changes().getLast().afterConvergence();
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    ClusterState state = world.consensus().state();
    ClusterHealth health = new ClusterHealth(state, state.time());
    state
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack -> !stack.isRemoving() && health.of(stack).is(HealthView.HEALTHY))
        .filter(stack ->
            stack
                .current()
                .filter(latest -> latest.status().outcome() == RolloutOutcome.PROGRESSING)
                .isPresent())
        .forEach(stack -> problem.accept("stack " + stack.meta().name() + " has no outcome"));
  }

  /** Returns the latest revisions that are progressing, have failed, or were rolled back. */
  static Set<Stack.Revision> unconvergedRevisions(ClusterState state) {
    return state
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack -> !stack.isRemoving())
        .flatMap(stack -> stack.current().stream())
        .filter(latest -> !latest.hasConverged())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /**
   * Checks that no revision is still failed although all its services run as they were applied. The
   * tasks must have had time to become stable.
   */
  static void checkRecovered(ClusterState state) {
    for (Stack.Revision latest : unconvergedRevisions(state)) {
      require(
          !latest.status().outcome().isFailure()
              || !latest.services().values().stream().allMatch(id -> runsAsApplied(state, id)),
          "a failed revision converges when its services recover",
          latest);
    }
  }

  private static boolean runsAsApplied(ClusterState state, Id revision) {
    ServiceRevision applied = state.serviceRevision(revision).orElseThrow();
    List<Task> tasks = state.tasksOfService(applied.service()).filter(Task::shouldRun).toList();
    return state
            .service(applied.service())
            .filter(service -> service.revision().equals(revision) && !service.hasPausedUpdate())
            .filter(service -> state.waitReason(service.id()).isEmpty())
            .isPresent()
        && applied.spec().mode().equals(new ServiceSpec.Mode.Replicated(tasks.size()))
        && tasks.stream()
            .allMatch(
                task -> task.state() == TaskState.RUNNING && task.revision().equals(revision));
  }

  private static void require(boolean holds, String invariant, Stack.Revision revision) {
    if (!holds) {
      throw new InvariantViolation(
          invariant, "revision " + revision.number() + ": " + revision.status());
    }
  }
}
