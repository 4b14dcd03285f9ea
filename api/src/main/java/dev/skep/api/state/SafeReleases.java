package dev.skep.api.state;

import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import org.jspecify.annotations.Nullable;

/** Gives the {@linkplain ReleaseDefaults unset release settings} of a service their values. */
public final class SafeReleases {
  private SafeReleases() {}

  /** Returns the spec to store. Below the required feature level, it keeps Swarm's defaults. */
  public static ServiceSpec resolve(ServiceSpec spec, int featureLevel) {
    @Nullable ReleaseDefaults unset = spec.releaseDefaults();
    if (unset == null || spec.isJob() || featureLevel < FeatureLevel.RELEASE_DEFAULTS) {
      return spec.withReleaseDefaults(null);
    }
    UpdatePolicy update = spec.update();
    if (unset.updateOrder()) {
      boolean overlaps = spec.usesIngressNetwork() && canOverlap(spec);
      update = update.withOrder(overlaps ? Order.START_FIRST : Order.STOP_FIRST);
    }
    if (unset.failureAction()) {
      update = update.withOnFailure(FailureAction.ROLLBACK);
    }
    ServiceSpec resolved =
        spec.withUpdate(update)
            .withRollback(
                unset.rollbackOrder()
                    ? spec.rollback().withOrder(update.order())
                    : spec.rollback());
    boolean compares = spec.isProxied() && update.onFailure() != FailureAction.CONTINUE;
    return unset.errorRate()
        ? resolved.withRollout(
            compares ? new RolloutSpec(RolloutSpec.DEFAULT_MAX_ERROR_RATE, null) : null)
        : resolved;
  }

  /**
   * Returns whether a spec shows that a second task can run in a slot. A mount that is shared or
   * disposable can still be a database, so only the common volumes of replicas count as safe.
   */
  private static boolean canOverlap(ServiceSpec spec) {
    boolean hasSeveralWriters = spec.sharesVolumes() && !VolumeUse.hasExclusiveVolumes(spec);
    return spec.task().isolation().lease() == null
        && spec.task().container().engine().devices().isEmpty()
        && spec.endpoint().ports().stream().allMatch(port -> port.mode() == PublishMode.INGRESS)
        && TaskData.of(spec).mounts().stream()
            .allMatch(mount ->
                switch (mount.storage()) {
                  case NAMED_VOLUME -> hasSeveralWriters && mount.isKept();
                  case ANONYMOUS_VOLUME -> !mount.isKept();
                  case HOST_PATH -> false;
                });
  }
}
