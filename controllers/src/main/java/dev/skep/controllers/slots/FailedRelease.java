package dev.skep.controllers.slots;

import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.Service;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds a failed update among the services of a {@link DisruptionBudget}. Until a user acts, the
 * other members keep their spec, even if they restart.
 */
public final class FailedRelease {
  private FailedRelease() {}

  /**
   * Returns the service whose failed update holds the given service's spec back, which can be that
   * service itself. If there are several, returns the one with the latest rollout.
   */
  public static Optional<Service> holding(ClusterState state, Service service) {
    if (service.update() != null && service.update().isRollback()) {
      return Optional.empty();
    }
    return DisruptionBudget.servicesSharing(state, service)
        .filter(other -> other.id().equals(service.id()) || !BudgetOverride.covers(service))
        .filter(other -> hasFailed(other, service.rollout()))
        .max(Comparator.comparingLong(Service::rollout).thenComparing(Service::id));
  }

  /** A rollback that precedes the given rollout belongs to an earlier release. */
  private static boolean hasFailed(Service service, long rollout) {
    @Nullable UpdateStatus update = service.update();
    return update != null
        && (service.hasPausedUpdate()
            || update.awaitsRollback()
            || (update.isRollback() && service.rollout() > rollout));
  }
}
