package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceRevision.Cause;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.Phase;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules for canaries that several controllers share. A canary runs in additional slots, so it
 * is scheduled, restarted and evicted like any other task.
 */
public final class Canaries {
  private Canaries() {}

  /**
   * Returns the revision that the replicas keep until the canary is promoted, or empty if the
   * service has no such canary. It applies from the commit that changes the spec, so that a restart
   * cannot run the new spec before the update has started.
   */
  public static Optional<ServiceRevision> stableRevision(ClusterState state, Service service) {
    ServiceRevision current = state.serviceRevision(service.revision()).orElseThrow();
    ServiceSpec spec = current.spec();
    @Nullable UpdateStatus update = service.update();
    @Nullable Id previous = service.previousRevision();
    if (spec.canary().isEmpty()
        || spec.replicas().orElse(0) == 0
        || previous == null
        || (update == null ? Cause.isStackRollback(current.cause()) : !update.hasCanary())) {
      return Optional.empty();
    }
    Set<Id> equivalent = RolloutAttempts.equivalentRevisions(state, service.id(), spec);
    List<Slot> replicas =
        Slot.all(state, service.id()).stream().filter(slot -> !slot.isCanary()).toList();
    List<Id> proven = replicas.stream().flatMap(Slot::provenRevisions).distinct().toList();
    Optional<ServiceRevision> newest =
        proven.stream()
            .filter(revision -> !equivalent.contains(revision))
            .flatMap(revision -> state.serviceRevision(revision).stream())
            .max(Comparator.comparingLong(ServiceRevision::number));
    if (update != null) {
      // The tasks of all replicas can be deleted with their nodes.
      return newest.or(() -> state.serviceRevision(previous));
    }
    return newest
        .filter(_ -> proven.stream().noneMatch(equivalent::contains))
        .filter(stable -> canShareRoutes(stable.spec(), spec));
  }

  /** Returns whether tasks of the old spec can serve the new spec's routes with a canary. */
  private static boolean canShareRoutes(ServiceSpec old, ServiceSpec spec) {
    return old.task().isolation().lease() == null
        && !VolumeUse.pinsVolumes(old)
        && routedPorts(old).anyMatch(port -> routedPorts(spec).anyMatch(port::equals));
  }

  private static Stream<Integer> routedPorts(ServiceSpec spec) {
    return spec.routes().stream().filter(Route::forwards).map(Route::port);
  }

  /** Returns the number of canary slots that a service should have now. */
  public static int desiredSlots(ServiceSlots view) {
    @Nullable UpdateStatus update = view.service().update();
    return update != null && update.phase() == Phase.CANARY && view.stableRevision().isPresent()
        ? view.spec().canary().orElseThrow().replicas()
        : 0;
  }

  /**
   * Returns the canary slots of the current update. A slot whose task was stopped and not replaced
   * is omitted, so that a new one takes its place.
   */
  public static List<Slot> currentSlots(ServiceSlots view) {
    return view.slots().stream()
        .filter(Slot::isCanary)
        .filter(slot -> {
          Task task = slot.current().orElseThrow().task();
          return isCurrent(view, task) && (task.shouldRun() || hasFailed(task));
        })
        .toList();
  }

  /** Returns a task of the current canary that has failed, however long it had run. */
  public static Optional<Task> findFailure(ServiceSlots view) {
    return currentSlots(view).stream()
        .flatMap(slot -> slot.retainedTasks().stream())
        .map(PlacedTask::task)
        .filter(task -> isCurrent(view, task) && hasFailed(task))
        .findFirst();
  }

  private static boolean isCurrent(ServiceSlots view, Task task) {
    return view.attempts().equivalentRevisions().contains(task.revision())
        && task.meta().version() > view.service().rollout();
  }

  /** A task that ends because of its node says nothing about the release. */
  private static boolean hasFailed(Task task) {
    return RestartRule.terminatedOnItsOwn(task)
        && task.status().cause() != Task.StatusCause.INTERRUPTED
        && (task.eviction() == null
            || task.eviction() == Task.EvictionCause.START_DEADLINE_EXCEEDED);
  }
}
