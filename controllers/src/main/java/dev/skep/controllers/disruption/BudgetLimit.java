package dev.skep.controllers.disruption;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeSharing;
import dev.skep.api.state.VolumeUse;
import java.util.OptionalInt;

/** Determines which services have a disruption budget, and its size. */
public final class BudgetLimit {
  private BudgetLimit() {}

  /** Returns whether a service has a budget. */
  public static boolean covers(ClusterState state, Id service) {
    return state.service(service).filter(it -> of(state, it).isPresent()).isPresent();
  }

  /**
   * Returns how many members may be unavailable, or empty for any number. By default, replicas with
   * their own volumes are limited to the parallelism of updates.
   */
  public static OptionalInt of(ClusterState state, Service service) {
    ServiceSpec spec = state.serviceRevision(service.revision()).orElseThrow().spec();
    long replicas = spec.replicas().orElse(0);
    if ((spec.disruption() == null && (replicas < 2 || !hasOwnData(spec)))
        || service.isRemoving()
        || OneTimeWork.isPerformedBy(state, service.id())) {
      return OptionalInt.empty();
    }
    if (spec.disruption() != null) {
      return OptionalInt.of(spec.disruption().maxUnavailable());
    }
    int update = spec.update().parallelism();
    int current = spec.policyFor(service.update()).parallelism();
    int limit = Math.max(update, current);
    return update == 0 || current == 0 || limit >= replicas
        ? OptionalInt.empty()
        : OptionalInt.of(limit);
  }

  /** Replicas that also share a volume must stop together to move, which a budget would forbid. */
  private static boolean hasOwnData(ServiceSpec spec) {
    return VolumeUse.hasExclusiveVolumes(spec)
        && !(spec.sharesVolumes()
            && VolumeSharing.candidates(spec).stream().anyMatch(VolumeUse::writable));
  }
}
