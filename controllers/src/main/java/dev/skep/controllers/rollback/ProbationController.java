package dev.skep.controllers.rollback;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.Probation;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Probations;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Marks a completed update as failed if its release keeps failing during its {@link Probation}, and
 * its {@link Surroundings} do not explain that. The rollback controller then restores the previous
 * spec.
 */
public final class ProbationController implements Controller<Id, ProbationController.View> {
  /** The crashes in one slot that show a lasting failure. */
  private static final int CRASHES = 2;

  /** The time for which a task must be unready to show a lasting failure. */
  private static final Duration UNREADY_TIME = Duration.ofMinutes(1);

  /** How often the surroundings are checked while a release has failures. */
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** A service that has had a probation, which may have ended. */
  public record View(
      ClusterState state, Service service, UpdateStatus update, Probation probation) {}

  /**
   * The failures of one slot.
   *
   * @param tasks the tasks that have crashed or are unready, oldest first; not empty
   * @param lasting whether the failure has repeated or persisted, or the slot is not restarted
   */
  private record Failures(List<Task> tasks, boolean lasting) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().filter(ProbationController::hasProbation).map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Optional<Id> service =
        switch (change) {
          case Change.Updated(Service _, Service after) -> Optional.of(after.id());
          case Change.Updated(Task _, Task after)
              when after.state().isTerminal() || after.status().failsReadiness() ->
              Optional.of(after.service());
          default -> Optional.empty();
        };
    return service
        .flatMap(state::service)
        .filter(ProbationController::hasProbation)
        .map(it -> Set.of(it.id()))
        .orElse(Set.of());
  }

  private static boolean hasProbation(Service service) {
    return service.update() != null
        && service.update().probation() != null
        && !service.isRemoving();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .service(key)
        .filter(ProbationController::hasProbation)
        .map(service -> {
          UpdateStatus update = Objects.requireNonNull(service.update());
          return new View(state, service, update, Objects.requireNonNull(update.probation()));
        });
  }

  @Override
  public Plan plan(View view, Instant now) {
    if (!now.isBefore(view.probation().until())) {
      return Plan.empty();
    }
    ServiceSlots service = ServiceSlots.of(view.state(), view.service().id()).orElseThrow();
    Instant releasedAt = view.update().startedAt();
    if (failuresSince(service, releasedAt, now).isEmpty()
        || Probations.end(view.state(), view.service(), now).isEmpty()) {
      return Plan.empty();
    }
    Surroundings surroundings =
        Surroundings.of(new ClusterHealth(view.state(), now), view.service(), releasedAt);
    Optional<Instant> calm = surroundings.calmSince();
    @Nullable Instant counted = view.probation().since();
    if (calm.isEmpty() != (counted == null)) {
      Probation next = new Probation(view.probation().until(), calm.isEmpty() ? null : now);
      return report(view, view.update().withProbation(next));
    }
    return calm.map(since -> Collections.max(List.of(since, Objects.requireNonNull(counted))))
        .flatMap(
            since -> findFailure(service, failuresSince(service, since, now), surroundings, now))
        .map(view.update()::awaitingRollback)
        // A release that cannot be rolled back keeps its status.
        .filter(failed ->
            RollbackController.view(view.state(), view.service(), failed).target().isPresent())
        .map(failed -> report(view, failed))
        .orElseGet(() -> Plan.requeueAt(now.plus(INTERVAL)));
  }

  private static Plan report(View view, UpdateStatus status) {
    return Plan.of(
        List.of(Precondition.unchanged(view.service())),
        List.of(new Mutation.ReportUpdate(view.service().id(), status)));
  }

  /** One bad node must not fail a release, so most slots must be affected. */
  private static Optional<Reason> findFailure(
      ServiceSlots service, List<Failures> affected, Surroundings surroundings, Instant now) {
    double tolerated = Math.max(0.5, service.spec().update().maxFailureRatio());
    Instant explainedBy = now.minus(surroundings.detectionTime());
    return affected.stream()
        .filter(_ -> affected.size() > tolerated * service.inUse().size())
        .filter(it -> it.lasting() && !it.tasks().getFirst().status().at().isAfter(explainedBy))
        .map(it -> it.tasks().getLast())
        .findFirst()
        .map(task ->
            ReasonCode.PROBATION_FAILED
                .of()
                .causedBy(
                    ReasonCode.TASK_FAILED.of(
                        task.id(),
                        task.state().isTerminal()
                            ? task.status().error()
                            : task.status().message())));
  }

  private static List<Failures> failuresSince(ServiceSlots service, Instant since, Instant now) {
    List<Failures> all = new ArrayList<>();
    for (Slot slot : service.inUse()) {
      List<Task> failed =
          slot.retainedTasks().stream()
              .map(PlacedTask::task)
              .filter(service.attempts()::includes)
              .filter(task -> hasFailedSince(task, service.spec(), since))
              .toList();
      if (!failed.isEmpty()) {
        Task last = failed.getLast();
        boolean persists =
            last.state().isTerminal()
                ? slot.desiredTasks().isEmpty()
                : !now.isBefore(last.status().at().plus(UNREADY_TIME));
        long crashes = failed.stream().filter(task -> task.state().isTerminal()).count();
        all.add(new Failures(failed, persists || crashes >= CRASHES));
      }
    }
    return all;
  }

  /** A task that was already running during an outage can crash some time after it. */
  private static boolean hasFailedSince(Task task, ServiceSpec spec, Instant since) {
    Instant started =
        Objects.requireNonNullElse(task.status().runningSince(), task.meta().createdAt());
    return Probations.hasCrashed(task, spec)
        ? !started.isBefore(since)
        : task.shouldRun() && task.status().failsReadiness() && !task.status().at().isBefore(since);
  }
}
