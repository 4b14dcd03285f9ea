package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import org.jspecify.annotations.Nullable;

/** Determines the policy with which the controllers replace the tasks of a service. */
public final class EffectivePolicy {
  private EffectivePolicy() {}

  /**
   * Returns the update or rollback policy of a spec. The order is always {@code stop-first} if each
   * task is the only writer of a volume, because two tasks would otherwise write to the same files.
   *
   * @param status the service's update status, or null if there is none
   */
  public static UpdatePolicy of(ServiceSpec spec, @Nullable UpdateStatus status) {
    UpdatePolicy policy = spec.policyFor(status);
    return policy.order() == Order.START_FIRST && VolumeUse.hasExclusiveVolumes(spec)
        ? new UpdatePolicy(
            policy.parallelism(),
            policy.delay(),
            policy.onFailure(),
            policy.monitor(),
            policy.maxFailureRatio(),
            Order.STOP_FIRST)
        : policy;
  }

  /** Returns a policy with the order {@code stop-first} if a bind mount pins the service. */
  public static UpdatePolicy forHostPaths(UpdatePolicy policy, ClusterState state, Id service) {
    return policy.order() == Order.START_FIRST
            && !HostPathPins.keptPaths(state, service, state.spec(service).orElseThrow()).isEmpty()
        ? new UpdatePolicy(
            policy.parallelism(),
            policy.delay(),
            policy.onFailure(),
            policy.monitor(),
            policy.maxFailureRatio(),
            Order.STOP_FIRST)
        : policy;
  }
}
