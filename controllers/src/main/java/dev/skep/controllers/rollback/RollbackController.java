package dev.skep.controllers.rollback;

import dev.skep.api.Id;
import dev.skep.api.access.Deployers;
import dev.skep.api.model.Access;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.volume.AbandonedVolumes;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.CompletedRuns;
import dev.skep.controllers.slots.RollbackRisks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Restores the previous spec of a service whose update is marked as failed. */
public final class RollbackController implements Controller<Id, RollbackController.View> {
  /**
   * A service whose update failed.
   *
   * @param update the status of the failed update
   * @param target the spec to restore, or empty if a rollback is not possible
   * @param obstacle why the previous spec cannot be restored; empty if it can, or if there is none
   * @param deployer the deployer that wrote the current spec, or null
   */
  public record View(
      Service service,
      UpdateStatus update,
      Optional<RollbackSpec> target,
      Optional<Reason> obstacle,
      @Nullable Access deployer) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().filter(service -> failedUpdate(service).isPresent()).map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return change instanceof Change.Updated(Service _, Service after)
            && failedUpdate(after).isPresent()
        ? Set.of(after.id())
        : Set.of();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .service(key)
        .flatMap(service -> failedUpdate(service).map(update -> view(state, service, update)));
  }

  static View view(ClusterState state, Service service, UpdateStatus update) {
    Optional<ServiceSpec> previous = PreviousSpec.of(state, service);
    Optional<RollbackSpec> target = previous.flatMap(spec -> RollbackSpec.of(state, spec));
    Optional<Reason> obstacle =
        previous.flatMap(spec -> findObstacle(state, service, spec, target.isPresent()));
    return new View(
        service,
        update,
        target.filter(_ -> obstacle.isEmpty()),
        obstacle,
        state.serviceRevision(service.revision()).orElseThrow().deployer());
  }

  private static Optional<Reason> findObstacle(
      ClusterState state, Service service, ServiceSpec previous, boolean hasDependencies) {
    if (!hasDependencies) {
      return Optional.of(
          ReasonCode.ROLLBACK_REJECTED.of(
              "one of its networks, secrets or configs no longer exists"));
    }
    if (CompletedRuns.isOneTime(state, service, previous)) {
      return Optional.of(ReasonCode.ROLLBACK_REJECTED.of("its one-time task would run again"));
    }
    Optional<Reason> risk =
        Optional.ofNullable(service.previousRevision())
            .flatMap(state::serviceRevision)
            .flatMap(target -> RollbackRisks.find(state, service, target));
    if (risk.isPresent()) {
      return risk;
    }
    if (!AbandonedVolumes.ofRollback(state, service, previous).isEmpty()) {
      return Optional.of(ReasonCode.ROLLBACK_ABANDONS_VOLUME.of());
    }
    ServiceRevision revision = nextRevision(service, previous);
    List<Mutation> mutations =
        List.of(new Mutation.Put(revision), new Mutation.Put(restored(service, revision)));
    return RollbackSpec.findObstacle(state, service, previous)
        .or(() ->
            Deployers.of(state, service)
                .findExceededCapacity(mutations)
                .map(problem -> "it does not fit: " + problem))
        .map(problem -> ReasonCode.ROLLBACK_REJECTED.of(problem));
  }

  private static Optional<UpdateStatus> failedUpdate(Service service) {
    return Optional.ofNullable(service.update())
        .filter(update -> update.awaitsRollback() && !service.isRemoving());
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Precondition> unchanged = new ArrayList<>();
    unchanged.add(Precondition.unchanged(view.service()));
    view.target().stream()
        .flatMap(target -> target.dependencies().stream())
        .forEach(dependency -> unchanged.add(Precondition.unchanged(dependency)));
    List<Mutation> mutations =
        view.target().map(target -> rollBack(view, target, now)).orElseGet(() -> pause(view));
    return Plan.of(unchanged, mutations);
  }

  private List<Mutation> rollBack(View view, RollbackSpec target, Instant now) {
    Service service = view.service();
    // The status has Swarm's wording. The cause also includes the details, such as the task's
    // error.
    Reason rolledBack = ReasonCode.UPDATE_ROLLED_BACK.of();
    Reason summary = rolledBack.causedBy(view.update().failureSummary());

    ServiceRevision revision =
        nextRevision(service, target.spec())
            .withDeployer(view.deployer())
            .withCause(ServiceRevision.Cause.failure(rolledBack.causedBy(view.update().reason())));
    return List.of(
        new Mutation.Put(revision),
        new Mutation.Put(
            restored(service, revision)
                .withUpdate(UpdateStatus.rollingBack(revision.id(), now, summary))),
        event(service, EventReason.UPDATE_ROLLED_BACK, summary));
  }

  private static ServiceRevision nextRevision(Service service, ServiceSpec spec) {
    return ServiceRevision.of(
        Id.derive(service.revision(), "rollback"), service.id(), service.number() + 1, spec);
  }

  private static Service restored(Service service, ServiceRevision revision) {
    return service.startRollout(revision).withPreviousRevision(null);
  }

  private List<Mutation> pause(View view) {
    Reason failure = view.update().reason();
    UpdateStatus paused =
        view.update()
            .paused(view.obstacle().map(obstacle -> obstacle.causedBy(failure)).orElse(failure));
    return List.of(
        new Mutation.ReportUpdate(view.service().id(), paused),
        event(view.service(), EventReason.UPDATE_PAUSED, paused.reason()));
  }
}
