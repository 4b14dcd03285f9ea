package dev.skep.controllers.service;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.SlotChanges;
import java.time.Instant;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Starts the runs of {@linkplain JobSpec triggered jobs}, enforces their timeouts, and records
 * their outcomes. Each run has its own slot, in which the restart controller performs the retries.
 *
 * <p>A due time is recorded in the transaction that queues its run, and a run is marked as started
 * in the transaction that creates its task. Both require that the service is unchanged, so neither
 * can happen twice.
 */
public final class TriggeredJobController implements Controller<Id, ServiceSlots> {
  private final DueTimeCache dueTimes = new DueTimeCache();

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id).filter(id -> isTriggered(state, id));
  }

  private static boolean isTriggered(ClusterState state, Id service) {
    return state.spec(service).filter(ServiceSpec::isTriggeredJob).isPresent();
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Set<Id> affected = new HashSet<>();
    ServiceSlots.affectedBy(change).ifPresent(affected::add);
    // A task on a lost node counts as stopped, so the next run can start.
    if (change.resource() instanceof Node node
        && (change instanceof Change.Deleted
            || (change instanceof Change.Updated(Node before, Node after)
                && before.isDown() != after.isDown()))) {
      state.tasksOnNode(node.id()).forEach(task -> affected.add(task.service()));
    }
    affected.removeIf(service -> !isTriggered(state, service));
    return affected;
  }

  @Override
  public Optional<ServiceSlots> observe(ClusterState state, Observations observations, Id key) {
    return isTriggered(state, key) ? ServiceSlots.of(state, key) : Optional.empty();
  }

  @Override
  public Plan plan(ServiceSlots view, Instant now) {
    SlotChanges changes = new SlotChanges(eventSource(), view);
    if (view.service().isRemoving()) {
      changes.remove(view.slots(), EventReason.SERVICE_REMOVED, "the service is being removed");
      return changes.toPlan();
    }
    return new RunPlanner(view, Objects.requireNonNull(view.spec().job()), changes, now)
        .plan(dueTimes);
  }
}
