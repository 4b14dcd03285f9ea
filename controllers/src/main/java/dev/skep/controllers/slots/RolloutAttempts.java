package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Identifies the tasks that count as attempts in a service's current rollout. A task counts if its
 * template is equivalent to the current spec, unless it was abandoned before the rollout began.
 * Redeploying a spec that failed earlier therefore starts with a fresh attempt count.
 *
 * @param equivalentRevisions the IDs of the revisions whose task template is equivalent to the
 *     current spec
 * @param since the state revision in which the rollout began
 */
public record RolloutAttempts(Set<Id> equivalentRevisions, long since) {
  public RolloutAttempts {
    equivalentRevisions = Set.copyOf(equivalentRevisions);
  }

  /** Returns the rollout attempts for a service's current spec. */
  public static RolloutAttempts of(ClusterState state, Service service, ServiceSpec spec) {
    return new RolloutAttempts(equivalentRevisions(state, service.id(), spec), service.rollout());
  }

  /** Returns the attempts for a revision. All tasks of an earlier revision count. */
  static RolloutAttempts of(ClusterState state, Service service, ServiceRevision revision) {
    return new RolloutAttempts(
        equivalentRevisions(state, service.id(), revision.spec()),
        revision.id().equals(service.revision()) ? service.rollout() : 0);
  }

  /**
   * Returns the IDs of a service's revisions whose task template is equivalent to the given spec.
   */
  public static Set<Id> equivalentRevisions(ClusterState state, Id service, ServiceSpec spec) {
    return state
        .revisionsOf(service)
        .filter(revision -> revision.spec().hasSameTaskConfig(spec))
        .map(ServiceRevision::id)
        .collect(Collectors.toSet());
  }

  /** Returns whether a task counts as an attempt in this rollout. */
  public boolean includes(Task task) {
    return equivalentRevisions.contains(task.revision())
        && (task.abandonedInRevision() == 0 || task.abandonedInRevision() > since);
  }

  /**
   * Returns whether a task shows how far its slot has come with this spec. That excludes the task
   * of an earlier rollout if the slot has run another spec since, for example after a rollback.
   */
  boolean represents(Task task, Slot slot) {
    return includes(task) || hasLatestSpecOf(slot, task);
  }

  /**
   * Returns whether a task has this spec, and no task of its slot with another one has outlasted
   * it. A task outlasts its newer replacement if a start-first update is rolled back.
   */
  boolean hasLatestSpecOf(Slot slot, Task task) {
    return equivalentRevisions.contains(task.revision())
        && slot.retainedTasks().stream()
            .map(PlacedTask::task)
            .filter(other -> !equivalentRevisions.contains(other.revision()))
            .noneMatch(other ->
                other.shouldRun()
                    || (!task.shouldRun()
                        && other.abandonedInRevision() > task.abandonedInRevision()));
  }
}
