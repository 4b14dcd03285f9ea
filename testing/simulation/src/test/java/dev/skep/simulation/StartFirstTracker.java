package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks the tasks that may run alongside their predecessor because the policy was {@code
 * start-first} when they were created or allowed to start. A later policy change does not revoke
 * this permission.
 */
final class StartFirstTracker {
  private final Set<Id> allowed = new HashSet<>();

  /** Records a task that was created or allowed to start. */
  void track(Task task, ClusterState before, ClusterState after) {
    if (task.moveTarget() != null || startsFirst(task, before) || startsFirst(task, after)) {
      allowed.add(task.id());
    }
  }

  void remove(Task task) {
    allowed.remove(task.id());
  }

  /** Returns whether the task may run alongside an earlier task in its slot. */
  boolean allowsOverlap(Id task) {
    return allowed.contains(task);
  }

  /**
   * Returns whether the task's policy is {@code start-first}. An eviction uses the policy of the
   * evicted task, and an update uses the policy of the current spec.
   */
  private static boolean startsFirst(Task task, ClusterState state) {
    Optional<ServiceSpec> taskSpec =
        state.serviceRevision(task.revision()).map(ServiceRevision::spec);
    boolean rollsBack =
        state
            .service(task.service())
            .map(Service::update)
            .filter(UpdateStatus::isRollback)
            .isPresent();
    return Stream.concat(taskSpec.stream(), state.spec(task.service()).stream())
        .filter(spec -> !spec.isJob())
        .anyMatch(spec ->
            spec.update().order() == Order.START_FIRST
                || (rollsBack && spec.rollback().order() == Order.START_FIRST));
  }
}
