package dev.skep.api.state;

import dev.skep.api.model.LoopbackPorts;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.UpdateStatus;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Determines the target spec for a manual or automatic service rollback. */
public final class PreviousSpec {
  private PreviousSpec() {}

  /**
   * Returns the spec from before the last rollout, or empty if there is none.
   *
   * <p>If the service was scaled after that rollout, it keeps its current replica count, because
   * scaling is independent of the update. This does not apply if the previous spec is a singleton.
   * If only the replica count changed, the rollback reverts it without replacing tasks, even after
   * a forced update. An autoscaled service always keeps its count, within the previous bounds.
   *
   * <p>A port that is now on a loopback address keeps it, so a rollback never opens such a port.
   * The dependencies on other stacks also remain, because they belong to the whole stack. Replicas
   * that share a volume continue to share it.
   */
  public static Optional<ServiceSpec> of(ClusterState state, Service service) {
    return Optional.ofNullable(service.previousRevision())
        .flatMap(state::serviceRevision)
        .map(previous -> {
          ServiceSpec current = state.spec(service.id()).orElseThrow();
          return VolumeSharing.inherit(current, rollbackTarget(service, current, previous))
              .keepAutoscaledReplicas(current)
              .withStackDependencies(current.stackDependencies());
        });
  }

  private static ServiceSpec rollbackTarget(
      Service service, ServiceSpec current, ServiceRevision previous) {
    ServiceSpec spec =
        previous
            .spec()
            .withPorts(
                LoopbackPorts.keep(current.endpoint().ports(), previous.spec().endpoint().ports()));
    ServiceSpec unforced = spec.withTask(spec.task().withForceUpdate(current.task().forceUpdate()));
    if (unforced.hasSameTaskConfig(current) && isUpdateIdle(service.update())) {
      return unforced;
    }
    boolean keepsCount =
        !spec.hasSameTaskConfig(current)
            && spec.task().isolation().lease() == null
            && current.autoscale() == null
            && wasScaledSince(service, previous.number());
    return keepBudget(current, keepsCount ? spec.withMode(current.mode()) : spec);
  }

  /**
   * Returns the spec for a rollback that replaces tasks. It keeps the current disruption budget, if
   * there is one, because members that left their budget would stop together.
   */
  public static ServiceSpec keepBudget(ServiceSpec current, ServiceSpec restored) {
    return current.disruption() == null ? restored : restored.withDisruption(current.disruption());
  }

  /**
   * Returns whether no update is in progress or paused. During a forced update, a rollback must
   * replace tasks as well.
   */
  private static boolean isUpdateIdle(@Nullable UpdateStatus update) {
    return update == null || update.isCompleted();
  }

  private static boolean wasScaledSince(Service service, long revision) {
    return service.changes().stream()
        .anyMatch(change ->
            change.revision() > revision && change.changesCount() && !change.replacesTasks());
  }
}
