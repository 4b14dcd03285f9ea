package dev.skep.controllers.health;

import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.BudgetMember;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.RolloutAttempts;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.slots.VolumeDisruption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Predicts whether waiting for a disruption budget can succeed. An <em>obstacle</em> is a budget
 * that remains exhausted after all members have recovered that can do so without an operator.
 * Commands reject an action that has an obstacle, and otherwise wait. Only a {@link BudgetClaim}
 * permits a stop. Instances are not thread-safe.
 */
public final class BudgetForecast {
  private final ClusterState state;
  private final Instant now;

  /** Caches the budgets, and never has a stop. */
  private final BudgetClaim budgets;

  /** Creates a forecast that evaluates the health of the members at the given time. */
  public BudgetForecast(ClusterState state, Instant now) {
    this.state = state;
    this.now = now;
    this.budgets = new BudgetClaim(state);
  }

  /** Returns the obstacle to stopping tasks of one node together, or empty if there is none. */
  public Optional<Reason> findObstacle(List<Task> tasks) {
    Set<SlotId> stopping = tasks.stream().map(SlotId::of).collect(Collectors.toSet());
    Predicate<BudgetMember> counts =
        member -> stopping.contains(member.id()) || needsOperator(member, tasks.getFirst());
    return tasks.stream()
        .flatMap(task -> budgets.budgetOf(task.service()).stream())
        .distinct()
        .flatMap(budget -> budget.whyBlockedBy(tasks, counts).stream())
        .findFirst();
  }

  /**
   * Returns the obstacle to the drain of a node, or empty if there is none or the drain ignores
   * budgets. The members that cannot leave the node must fit into the budget together. The others
   * move one at a time.
   *
   * @param movesVolumes whether the pinned volumes are moved before the node is drained
   */
  public Optional<Reason> findDrainObstacle(Node node, boolean movesVolumes) {
    if (BudgetOverride.covers(node)) {
      return Optional.empty();
    }
    List<Task> tasks = DisruptionBudget.tasksOn(state, node.id());
    List<Task> confined =
        tasks.stream()
            .filter(task -> movesVolumes ? task.slotNode() != null : isConfined(task))
            .toList();
    // The confined members stop while a switchover is still copying.
    List<Task> stoppedEarlier = movesVolumes ? List.of() : confined;
    return findObstacle(confined)
        .or(() ->
            tasks.stream()
                .filter(task -> !confined.contains(task))
                .flatMap(task -> findObstacle(stoppedToMove(node, task, stoppedEarlier)).stream())
                .findFirst());
  }

  /** Returns the tasks that are stopped while a task moves off its node. */
  private List<Task> stoppedToMove(Node node, Task task, List<Task> stoppedEarlier) {
    List<Volume> volumes = VolumeUse.bindings(state, task);
    if (volumes.isEmpty()) {
      return StopRules.decide(state, new StopCause.Drain(node), task)
              instanceof StopDecision.AfterReplacement
          ? List.of()
          : List.of(task);
    }
    List<String> names =
        Stream.concat(
                volumes.stream(),
                VolumeMoves.companions(state, volumes.getFirst().name(), node).stream())
            .map(Volume::name)
            .toList();
    return Stream.concat(
            stoppedEarlier.stream(),
            VolumeDisruption.stoppedTasks(state, node.id(), names).stream())
        .toList();
  }

  /**
   * Returns whether a drain leaves a task stopped, and its budget ensures that other members keep
   * running. Such a stop is not an outage.
   */
  public boolean mayStayStopped(Task task) {
    return isConfined(task)
        && budgets
            .budgetOf(task.service())
            .filter(it -> it.members().size() > it.maxUnavailable())
            .isPresent();
  }

  /** Returns whether a task's slot cannot run while its node is drained. */
  private boolean isConfined(Task task) {
    return task.slotNode() != null
        || HostPathPins.find(state, task).isPresent()
        || VolumeUse.bindings(state, task).stream()
            .anyMatch(volume ->
                !volume.isRelocating()
                    && Switchover.of(state, volume).filter(Switchover::followsDrain).isEmpty());
  }

  /** A member that still runs counts if the drain of another node is about to stop it. */
  private boolean needsOperator(BudgetMember member, Task stopping) {
    Optional<Node> node = member.node(state);
    Optional<Task> task = member.slot().newestDesired().map(PlacedTask::task);
    boolean drained =
        node.filter(Node::isDrained).isPresent() && task.filter(this::isConfined).isPresent();
    if (member.status() != BudgetMember.Status.UNAVAILABLE) {
      return (drained && !node.orElseThrow().id().equals(stopping.node()))
          || node.filter(Node::isAwaited).isPresent();
    }
    return drained
        || (task.isEmpty() && node.filter(it -> !it.acceptsTasks()).isPresent())
        || (isDegraded(member) && task.filter(this::isSettling).isEmpty());
  }

  /** The stop of one member often makes the others unready until they have elected a leader. */
  private boolean isSettling(Task task) {
    return task.status().awaitsReadiness()
        && now.isBefore(task.status().at().plus(BudgetMember.SETTLE_TIME));
  }

  private boolean isDegraded(BudgetMember member) {
    ServiceSpec spec = state.spec(member.service().id()).orElseThrow();
    List<Task> tasks =
        member.slot().retainedTasks().reversed().stream().map(PlacedTask::task).toList();
    return new SlotHealth(state, now, spec, RolloutAttempts.of(state, member.service(), spec))
        .evaluate(tasks)
        .map(health ->
            new ProgressDeadline(new ClusterHealth(state, now)).applyToSlot(tasks, health))
        .filter(health -> health.is(HealthView.DEGRADED) || health.is(HealthReason.COMPLETED))
        .isPresent();
  }
}
