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
import dev.skep.api.state.HostPathPins;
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
    Proven proven = Proven.of(state, service, spec);
    if (update != null) {
      // The tasks of all replicas can be deleted with their nodes.
      return proven.newestOld().or(() -> state.serviceRevision(previous));
    }
    return proven.newestOld().filter(_ -> proven.findObstacle(spec).isEmpty());
  }

  /** Returns why an update that is about to start has no canary although its spec defines one. */
  public static String whySkipped(ClusterState state, Service service) {
    ServiceRevision current = state.serviceRevision(service.revision()).orElseThrow();
    return Cause.isStackRollback(current.cause())
        ? "this is a stack rollback"
        : Proven.of(state, service, current.spec())
            .findObstacle(current.spec())
            .orElse("no replica runs an earlier spec");
  }

  /**
   * The revisions that the replicas have run successfully.
   *
   * @param newestOld the newest one that differs from the current spec
   * @param includesNew whether one is equivalent to the current spec
   * @param pinned whether a bind mount pins the replica
   */
  private record Proven(Optional<ServiceRevision> newestOld, boolean includesNew, boolean pinned) {
    static Proven of(ClusterState state, Service service, ServiceSpec spec) {
      Set<Id> equivalent = RolloutAttempts.equivalentRevisions(state, service.id(), spec);
      List<Id> proven =
          Slot.all(state, service.id()).stream()
              .filter(slot -> !slot.isCanary())
              .flatMap(Slot::provenRevisions)
              .distinct()
              .toList();
      return new Proven(
          proven.stream()
              .filter(revision -> !equivalent.contains(revision))
              .flatMap(revision -> state.serviceRevision(revision).stream())
              .max(Comparator.comparingLong(ServiceRevision::number)),
          proven.stream().anyMatch(equivalent::contains),
          !HostPathPins.keptPaths(state, service.id(), spec).isEmpty());
    }

    Optional<String> findObstacle(ServiceSpec spec) {
      if (pinned) {
        return Optional.of("the replica is pinned to a bind mount");
      }
      return includesNew
          ? Optional.of("a replica already has the new spec")
          : newestOld.flatMap(old -> findRouteObstacle(old.spec(), spec));
    }
  }

  /** Returns why tasks of the old spec cannot serve the new spec's routes with a canary. */
  private static Optional<String> findRouteObstacle(ServiceSpec old, ServiceSpec spec) {
    if (old.task().isolation().lease() != null) {
      return Optional.of("the old task is a singleton");
    } else if (VolumeUse.hasExclusiveVolumes(old)) {
      return Optional.of("the old tasks are pinned to volumes");
    }
    return routedPorts(old).anyMatch(port -> routedPorts(spec).anyMatch(port::equals))
        ? Optional.empty()
        : Optional.of("the old tasks serve none of the routed ports");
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
        .filter(task ->
            isCurrent(view, task)
                && (hasFailed(task) || (task.shouldRun() && task.status().readinessTimedOut())))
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
