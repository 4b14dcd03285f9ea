package dev.skep.controllers.disruption;

import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumeOperation.Relocation;
import java.time.Instant;
import java.util.Optional;

/** Why skep stops a task that could keep running. */
public sealed interface StopCause {
  /** Returns whether the stop may exceed a disruption budget, as with {@code --ignore-budget}. */
  boolean ignoresBudget();

  /** Returns when the task stops even if nothing has taken its place. */
  default Optional<Instant> deadline() {
    return Optional.empty();
  }

  /**
   * Returns the cause that follows from the state of a task's node and volume, if there is one.
   *
   * @param volume the binding that confines the task
   */
  static Optional<StopCause> of(Node node, Optional<VolumeStatus> volume) {
    if (node.isShuttingDown()) {
      return Optional.of(new Shutdown(node));
    }
    // An operation claims the budget in the commit that makes the volume displace its tasks.
    return volume
        .filter(VolumeStatus::displaced)
        .<StopCause>map(it -> it.volume().isHeld() ? new Backup(true) : new Move(true))
        .or(() -> node.isDrained() ? Optional.of(new Drain(node)) : Optional.empty());
  }

  /**
   * The update or the rollback of a service.
   *
   * @param order the order of its {@link EffectivePolicy}
   */
  record Rollout(Service service, Order order) implements StopCause {
    @Override
    public boolean ignoresBudget() {
      return BudgetOverride.covers(service);
    }
  }

  /** The drain of a node. */
  record Drain(Node node) implements StopCause {
    @Override
    public boolean ignoresBudget() {
      return BudgetOverride.covers(node);
    }
  }

  /** The announced shutdown of a node's host. */
  record Shutdown(Node node) implements StopCause {
    @Override
    public boolean ignoresBudget() {
      return true;
    }

    @Override
    public Optional<Instant> deadline() {
      return Optional.ofNullable(node.status().departure())
          .map(departure -> departure.since().plus(StopTime.URGENT));
    }
  }

  /** A node that no longer meets the constraints, reservations or placement rules of a task. */
  record Misplacement() implements StopCause {
    @Override
    public boolean ignoresBudget() {
      return false;
    }
  }

  /** A move that only improves the distribution of a service. */
  record Rebalance() implements StopCause {
    @Override
    public boolean ignoresBudget() {
      return false;
    }
  }

  /** The move of a volume to another node. */
  record Move(boolean ignoresBudget) implements StopCause {
    /** Returns the cause for a moving volume. The override of a drain covers its node's moves. */
    public static Move of(ClusterState state, Volume volume) {
      Id attempt = Relocation.of(volume).orElseThrow().move().attempt();
      Optional<Node> source = Optional.ofNullable(volume.node()).flatMap(state::node);
      return new Move(
          BudgetOverride.covers(volume.meta(), attempt)
              || source.filter(BudgetOverride::covers).isPresent());
    }
  }

  /** A backup or a restore that needs a volume without writers. */
  record Backup(boolean ignoresBudget) implements StopCause {
    /** Returns the cause for the current run of a backup. */
    public static Backup of(ScheduledBackup backup) {
      return new Backup(backup.runIgnoringBudgets().isPresent());
    }
  }
}
