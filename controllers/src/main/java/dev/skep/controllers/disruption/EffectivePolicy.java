package dev.skep.controllers.disruption;

import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount.Storage;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Determines the policy with which the controllers replace the tasks of a service. */
public final class EffectivePolicy {
  private EffectivePolicy() {}

  /**
   * Returns the update or rollback policy of a service. The order is always {@code stop-first} if
   * each task is the only writer of its data, because two tasks would otherwise write to the same
   * files.
   *
   * @param status the service's update status, or null if there is none
   */
  public static UpdatePolicy of(
      ClusterState state, Id service, ServiceSpec spec, @Nullable UpdateStatus status) {
    UpdatePolicy policy = of(spec, status, state.tasksOfService(service));
    return policy.order() == Order.START_FIRST
            && !HostPathPins.keptPaths(state, service, spec).isEmpty()
        ? policy.withOrder(Order.STOP_FIRST)
        : policy;
  }

  /**
   * Returns the policy for some tasks, without regard to bind mounts. Unlike the policy of the
   * whole service, it takes no time that grows with the number of replicas.
   */
  public static UpdatePolicy of(
      ServiceSpec spec, @Nullable UpdateStatus status, Stream<Task> tasks) {
    UpdatePolicy policy = spec.policyFor(status);
    return policy.order() == Order.START_FIRST
            && (VolumeUse.hasExclusiveVolumes(spec)
                || !TaskData.ofTasks(spec, tasks).kept(Storage.ANONYMOUS_VOLUME).isEmpty())
        ? policy.withOrder(Order.STOP_FIRST)
        : policy;
  }

  /**
   * Returns whether a {@code start-first} order gives way, because skep has chosen it and no node
   * has room for the replacement while its predecessor runs.
   */
  public static boolean givesWay(ClusterState state, Task replacement) {
    return replacement.node() == null
        && state
            .waitReason(replacement.id())
            .filter(it -> replacement.isNew() || it.is(ReasonCode.NO_SUITABLE_NODE))
            .filter(it -> !it.has(ReasonCode.NODE_CONNECTING))
            .flatMap(_ -> state.spec(replacement.service()))
            .filter(spec -> spec.defaulted().updateOrder())
            .isPresent();
  }
}
