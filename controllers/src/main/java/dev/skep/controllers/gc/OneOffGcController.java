package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Removes the job of a one-off task after its client has stopped renewing it, or together with its
 * service.
 */
public final class OneOffGcController implements Controller<Id, OneOffGcController.View> {
  /**
   * How long a job remains after its last renewal, or after an election. A client that is alive has
   * time to switch to another manager.
   */
  public static final Duration TIME_TO_LIVE = Duration.ofMinutes(1);

  /**
   * The job of a one-off task.
   *
   * @param hasService whether its service exists and is not being removed
   * @param observedSince the start of the leader's continuous observation
   */
  public record View(Service job, boolean hasService, Instant observedSince) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().filter(Service::isOneOff).map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    if (!(change.resource() instanceof Service service)) {
      return Set.of();
    }
    return service.isOneOff()
        ? Set.of(service.id())
        : state.oneOffsOf(service.id()).map(Service::id).collect(Collectors.toSet());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    Optional<Service> job = state.service(key).filter(it -> it.isOneOff() && !it.isRemoving());
    boolean hasService =
        job.map(Service::oneOffOf)
            .flatMap(state::service)
            .filter(it -> !it.isRemoving())
            .isPresent();
    return job.map(it -> new View(it, hasService, observations.since()));
  }

  @Override
  public Plan plan(View view, Instant now) {
    Service job = view.job();
    Instant expiry =
        Collections.max(List.of(job.meta().updatedAt(), view.observedSince())).plus(TIME_TO_LIVE);
    if (view.hasService() && now.isBefore(expiry)) {
      return Plan.requeueAt(expiry);
    }
    String cause = view.hasService() ? "its client has disconnected" : "its service was removed";
    return Plan.of(
        List.of(Precondition.unchanged(job)),
        List.of(
            new Mutation.Put(job.markRemoving()),
            event(job, EventReason.SERVICE_REMOVED, "removed the one-off task, because " + cause)));
  }
}
