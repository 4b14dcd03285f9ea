package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ImageConsent;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.TaskState;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the reasons against an automatic rollback that a user has not explicitly asked for. */
public final class RollbackRisks {
  private RollbackRisks() {}

  /** Returns why a service must not return to its previous spec, or empty if it may. */
  public static Optional<Reason> find(ClusterState state, Service service, ServiceRevision target) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    boolean unrequested =
        current.defaulted().failureAction()
            || ImageConsent.overridesDefaults(state, service.id(), current);
    if (unrequested && endangersData(state, service, target)) {
      return Optional.of(ReasonCode.ROLLBACK_ENDANGERS_DATA.of(service.meta().name()));
    } else if (current.releaseDefaults() != null && isRestart(service, target)) {
      return Optional.of(ReasonCode.ROLLBACK_REJECTED.of("the update only restarts the tasks"));
    } else if (current.defaulted().failureAction() && !hasWorked(state, service, target)) {
      return Optional.of(ReasonCode.ROLLBACK_REJECTED.of("it was not working either"));
    }
    return Optional.empty();
  }

  /** Returns whether a later image than the target's may have run on kept data. */
  static boolean endangersData(ClusterState state, Service service, ServiceRevision target) {
    return TaskData.of(state, service.id(), state.spec(service.id()).orElseThrow()).isKept()
        && state
            .tasksOfService(service.id())
            .filter(task -> task.node() != null && task.state() != TaskState.REJECTED)
            .flatMap(task -> state.serviceRevision(task.revision()).stream())
            .anyMatch(it ->
                it.number() > target.number() && !it.spec().image().equals(target.spec().image()));
  }

  /**
   * A forced update keeps the target, which is then older than the release that has been running.
   */
  private static boolean isRestart(Service service, ServiceRevision target) {
    return service.changes().stream()
        .filter(change -> change.revision() > target.number() && change.replacesTasks())
        .skip(1)
        .anyMatch(SpecChange::afterConvergence);
  }

  private static boolean hasWorked(ClusterState state, Service service, ServiceRevision target) {
    return service.changes().stream()
            .anyMatch(change -> change.revision() > target.number() && change.afterConvergence())
        || tasksOf(state, service, target).anyMatch(RollbackRisks::hasServedUntilItsStop);
  }

  private static boolean hasServedUntilItsStop(Task task) {
    return task.status().runningSince() != null && !RestartRule.terminatedOnItsOwn(task);
  }

  /** Returns the tasks that have the task template of a revision. */
  static Stream<Task> tasksOf(ClusterState state, Service service, ServiceRevision revision) {
    Set<Id> revisions = RolloutAttempts.equivalentRevisions(state, service.id(), revision.spec());
    return state.tasksOfService(service.id()).filter(it -> revisions.contains(it.revision()));
  }
}
