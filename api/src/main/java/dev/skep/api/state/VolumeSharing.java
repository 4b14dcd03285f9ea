package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import java.util.List;

/**
 * Sets {@link ServiceSpec#sharesVolumes}. A spec has that flag only if it makes a difference, so a
 * service with one replica is stored the same at every feature level.
 */
public final class VolumeSharing {
  private static final Id ANY_SERVICE = new Id(0, 0);

  private VolumeSharing() {}

  /**
   * Returns a spec whose replicas share their volumes, as in Compose. Admission overrules that for
   * a service whose nodes already have their own copies.
   */
  public static ServiceSpec request(ServiceSpec spec) {
    return hasSeveralTasks(spec) && !candidates(spec).isEmpty()
        ? spec.withSharesVolumes(true)
        : spec;
  }

  /** Returns a spec that shares its volumes if the current spec shares one of them. */
  public static ServiceSpec inherit(ServiceSpec current, ServiceSpec spec) {
    return current.sharesVolumes()
            && !spec.sharesVolumes()
            && candidates(spec).stream().anyMatch(use -> isCandidate(current, use.name()))
        ? spec.withSharesVolumes(true)
        : spec;
  }

  /** Returns whether the replicas of a spec use one copy of a volume on each node. */
  public static boolean hasCopyPerNode(ServiceSpec spec, String volume) {
    return !spec.sharesVolumes() && hasSeveralTasks(spec) && isCandidate(spec, volume);
  }

  /** Returns the kept volumes whose name is the same in all slots. */
  public static List<VolumeUse> candidates(ServiceSpec spec) {
    return VolumeUse.of(ANY_SERVICE, spec.withSharesVolumes(true), new Mode.Replicated(2), 1)
        .stream()
        .filter(use -> use.scope() == VolumeUse.Scope.COMMON)
        .toList();
  }

  private static boolean isCandidate(ServiceSpec spec, String volume) {
    return candidates(spec).stream().anyMatch(use -> use.name().equals(volume));
  }

  /** A global service has one task on each node by definition, so it never shares a copy. */
  private static boolean hasSeveralTasks(ServiceSpec spec) {
    return switch (spec.mode()) {
      case Mode.Replicated(long replicas) -> replicas > 1 || spec.autoscale() != null;
      case Mode.ReplicatedJob job -> job.totalCompletions() > 1;
      case Mode.Global _, Mode.GlobalJob _ -> false;
    };
  }
}
