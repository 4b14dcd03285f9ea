package dev.skep.controllers.slots;

import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.Probation;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides which releases have a {@link Probation}. */
public final class Probations {
  /** The length of a probation, which is also how long the previous release must have worked. */
  public static final Duration PERIOD = Duration.ofMinutes(5);

  private Probations() {}

  /** Returns the probation of an update that has just completed, or null if it has none. */
  public static @Nullable Probation begin(ClusterState state, Service service, UpdateStatus done) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    boolean applies =
        spec.releaseDefaults() != null
            && spec.update().onFailure() == FailureAction.ROLLBACK
            && !done.isRollback()
            && findTarget(state, service)
                .filter(target -> wasStable(state, service, target, done.startedAt()))
                .isPresent();
    Instant completed = Objects.requireNonNull(done.completedAt());
    return applies ? new Probation(completed.plus(PERIOD), done.startedAt()) : null;
  }

  /** Returns the end of a service's probation, or empty if it has none or that has ended. */
  public static Optional<Instant> end(ClusterState state, Service service, Instant now) {
    return Optional.ofNullable(service.update())
        .map(UpdateStatus::probation)
        .map(Probation::until)
        .filter(until -> now.isBefore(until) && findTarget(state, service).isPresent());
  }

  /**
   * Returns the release to return to. After a later change, such as scaling, a rollback would only
   * undo that change. Data that a new image has used for minutes is never handed to the old one.
   */
  private static Optional<ServiceRevision> findTarget(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return Optional.ofNullable(service.previousRevision())
        .flatMap(state::serviceRevision)
        .filter(target -> !target.spec().withForceUpdateOf(spec).hasSameTaskConfig(spec))
        .filter(target -> !RollbackRisks.endangersData(state, service, target))
        .filter(target -> RollbackRisks.find(state, service, target).isEmpty());
  }

  private static boolean wasStable(
      ClusterState state, Service service, ServiceRevision target, Instant replacedAt) {
    List<Task> tasks = RollbackRisks.tasksOf(state, service, target).toList();
    return tasks.stream().anyMatch(task -> task.status().runningSince() != null)
        && tasks.stream()
            .filter(task -> hasCrashed(task, target.spec()))
            .allMatch(task -> task.status().at().isBefore(replacedAt.minus(PERIOD)));
  }

  /** Returns whether a task has crashed. A rejection or an interruption is due to its node. */
  public static boolean hasCrashed(Task task, ServiceSpec spec) {
    return task.status().cause() != Task.StatusCause.INTERRUPTED
        && (task.state() == TaskState.FAILED
            || (task.state() == TaskState.COMPLETE
                && spec.restart().condition() == TaskSpec.RestartPolicy.Condition.ANY));
  }
}
