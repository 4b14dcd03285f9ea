package dev.skep.server.leader.volume;

import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.leader.runtime.ConcurrencyLimit;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Limits the concurrent rounds of each primary. A round can take any time, so a stack gets at most
 * half of the slots. This class is thread-safe.
 */
final class StandbySlots {
  /** Maximum number of one stack's rounds on a primary that update a copy. */
  private static final int MAX_ROUNDS_PER_STACK = 2;

  /** Maximum number for first copies, which take so long that they must not delay other rounds. */
  private static final int MAX_FIRST_COPIES_PER_STACK = 1;

  private final Duration reportInterval;

  /** The limits are per node, so that a node that hangs does not delay the others. */
  private final Map<Pool, ConcurrencyLimit> limits = new ConcurrentHashMap<>();

  private record Pool(Id primary, boolean firstCopies) {
    static Pool of(Standbys.Group group) {
      Standby standby = Standbys.of(group.volumes().getFirst());
      boolean updates =
          standby.latest() != null
              && standby.latest().copy().equals(standby.target())
              && !standby.previousNodes().contains(standby.latest().copy().node());
      return new Pool(group.primary(), !updates);
    }
  }

  /**
   * Creates the slots.
   *
   * @param reportInterval the interval at which a waiting round records what it waits for
   */
  StandbySlots(Duration reportInterval) {
    this.reportInterval = reportInterval;
  }

  void forgetRemovedNodes(ClusterState state) {
    limits.keySet().removeIf(pool -> state.node(pool.primary()).isEmpty());
  }

  /**
   * Waits for a slot for the group of a volume. The current step holds it until it ends.
   *
   * @param isDue returns whether the group still needs a round
   * @return false if the group no longer needs the slot
   */
  boolean acquire(TermContext context, String volume, BooleanSupplier isDue)
      throws InterruptedException {
    Standbys.@Nullable Group group = Standbys.groupOf(context.state(), volume).orElse(null);
    if (group == null) {
      return false;
    }
    Pool pool = Pool.of(group);
    int size = pool.firstCopies() ? MAX_FIRST_COPIES_PER_STACK : MAX_ROUNDS_PER_STACK;
    boolean acquired =
        context.acquireWhile(
            limits.computeIfAbsent(pool, _ -> new ConcurrencyLimit(size)),
            ClusterHealth.stackName(group.services().getFirst()),
            reportInterval,
            holders -> {
              Optional<Pool> current = Standbys.groupOf(context.state(), volume).map(Pool::of);
              if (!current.equals(Optional.of(pool)) || !isDue.getAsBoolean()) {
                return false;
              }
              recordWait(context, group, describeWait(group, holders));
              return true;
            });
    recordWait(context, group, null);
    return acquired;
  }

  private static Reason describeWait(Standbys.Group group, List<String> holders) {
    return ReasonCode.STANDBY_QUEUED.of(
        group.volumes().getFirst().hostname(),
        holders.stream()
            .sorted()
            .map(stack -> stack.isEmpty() ? "services without a stack" : "stack " + stack)
            .collect(Collectors.joining(" and ")));
  }

  /** Records or ends a wait. It never replaces the failure of an earlier attempt. */
  private static void recordWait(TermContext context, Standbys.Group group, @Nullable Reason wait)
      throws InterruptedException {
    List<Volume> changed =
        group.names().stream()
            .flatMap(name -> context.state().volumeByName(name).stream())
            .filter(it -> it.standby() != null && Standbys.of(it).failure().isEmpty())
            .filter(it -> !Standbys.of(it).withProblem(wait).equals(it.standby()))
            .map(it -> it.withStandby(Standbys.of(it).withProblem(wait)))
            .toList();
    if (!changed.isEmpty()) {
      context.commitWithRetry(
          StandbyAdmission.OPERATION,
          (state, request) -> StandbyAdmission.update(state, request, changed));
    }
  }
}
