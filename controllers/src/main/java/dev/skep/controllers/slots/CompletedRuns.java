package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.TaskState;
import java.util.List;
import java.util.Set;

/** Recognizes the specs of a service that run to completion, like a migration. */
public final class CompletedRuns {
  private CompletedRuns() {}

  /**
   * Returns whether a spec runs to completion: it is a job, another service awaits it, or all of
   * its tasks ended on their own and one of them succeeded.
   */
  public static boolean isOneTime(ClusterState state, Service service, ServiceSpec spec) {
    if (spec.isTriggeredJob() || spec.restart().condition() == RestartPolicy.Condition.ANY) {
      return false;
    }
    return OneTimeWork.isPerformedBy(state, service.id())
        || (runs(state, service, spec).stream().allMatch(RestartRule::terminatedOnItsOwn)
            && hasSucceeded(state, service, spec));
  }

  /** Returns whether a stored task with a spec has succeeded. */
  public static boolean hasSucceeded(ClusterState state, Service service, ServiceSpec spec) {
    return runs(state, service, spec).stream().anyMatch(task -> task.state() == TaskState.COMPLETE);
  }

  private static List<Task> runs(ClusterState state, Service service, ServiceSpec spec) {
    Set<Id> revisions = RolloutAttempts.equivalentRevisions(state, service.id(), spec);
    return state
        .tasksOfService(service.id())
        .filter(task -> revisions.contains(task.revision()) && task.wasAttempted())
        .toList();
  }
}
