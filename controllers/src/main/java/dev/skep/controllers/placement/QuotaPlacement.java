package dev.skep.controllers.placement;

import dev.skep.api.model.Access;
import dev.skep.api.model.Quota;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterLimits;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.QuotaUsage;
import dev.skep.api.state.index.ObjectUsage;
import dev.skep.api.state.index.Usage;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Delays a deployer's new tasks while tasks that are still stopping fill its quota. Admission has
 * already limited the specs, so nothing waits once those tasks have stopped. An instance remembers
 * the assignments of one scheduling pass.
 */
final class QuotaPlacement {
  private final ClusterState state;
  private final int nodes;

  /** The unused part of each deployer's quota, or empty if none of its tasks is stopping. */
  private final Map<Access, Optional<Usage>> unused = new HashMap<>();

  QuotaPlacement(ClusterState state) {
    this.state = state;
    this.nodes = state.count(Kind.NODE);
  }

  /** Returns how many tasks of a revision can be assigned now. */
  long capacityFor(ServiceRevision revision) {
    @Nullable Access deployer = revision.deployer();
    Optional<Usage> free =
        deployer == null ? Optional.empty() : unused.computeIfAbsent(deployer, this::findUnused);
    if (free.isEmpty()) {
      return Long.MAX_VALUE;
    }
    Usage each = ObjectUsage.ofReservations(revision.spec(), 1, false);
    return QuotaUsage.MEASURES.stream()
        .filter(measure -> each.get(measure, nodes) > 0)
        .mapToLong(
            measure -> Math.max(0, free.get().get(measure, nodes)) / each.get(measure, nodes))
        .min()
        .orElseThrow();
  }

  /** Records that this pass has assigned tasks of a revision. */
  void recordAssignments(ServiceRevision revision, int tasks) {
    if (revision.deployer() != null) {
      Usage used = ObjectUsage.ofReservations(revision.spec(), tasks, false);
      unused.computeIfPresent(revision.deployer(), (_, free) -> free.map(it -> it.minus(used)));
    }
  }

  private Optional<Usage> findUnused(Access deployer) {
    List<Task> assigned = QuotaUsage.assignedTasks(state, deployer);
    if (assigned.stream().noneMatch(task -> QuotaUsage.isStopping(state, task))) {
      return Optional.empty();
    }
    Quota quota = ClusterLimits.of(state).quotaOf(deployer);
    Usage admitted = state.usage().ofDeployer(deployer);
    Usage limits = Usage.NONE;
    for (Measure measure : QuotaUsage.MEASURES) {
      long limit = QuotaUsage.limit(quota, measure);
      // An administrator, or a later token with a larger quota, can have admitted more.
      limits =
          limits.plus(
              measure, limit == 0 ? Long.MAX_VALUE : Math.max(limit, admitted.get(measure, nodes)));
    }
    return Optional.of(limits.minus(QuotaUsage.of(state, assigned)));
  }
}
