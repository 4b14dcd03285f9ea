package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.FailoverAssessment;
import dev.skep.api.volume.FailoverAssessment.Decision;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.FailoverTargets;
import dev.skep.controllers.slots.SingletonFence;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts automatic failovers and cancels failovers as their {@link FailoverAssessment} decides, and
 * waits until the tasks on the primary are fenced. {@link
 * dev.skep.controllers.volume.FailoverPlanner} promotes the copies once they are fenced. This
 * controller also lets the first task start on a promoted copy, which rules out a {@linkplain
 * Failbacks failback}. The key is the first volume of a group.
 */
public final class FailoverController implements Controller<Id, FailoverController.View> {
  /**
   * The volumes that fail over together.
   *
   * @param observations supplies the start of this leader's wait for a lease
   */
  public record View(ClusterState state, Observations observations, List<Volume> group) {
    private Volume first() {
      return group.getFirst();
    }
  }

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.volumes().filter(volume -> needsAttention(state, volume)).map(Volume::id);
  }

  private static boolean needsAttention(ClusterState state, Volume volume) {
    return volume.isFailingOver()
        || volume.former() != null
        || hasOutcome(volume)
        || (volume.standby() != null
            && Failovers.primary(state, List.of(volume)).filter(Node::isDown).isPresent());
  }

  /** Returns whether a volume records why it has not failed over during the current outage. */
  private static boolean hasOutcome(Volume volume) {
    return hasFailure(volume, ReasonCode.VOLUME_FAILOVER_REFUSED)
        || hasFailure(volume, ReasonCode.VOLUME_FAILOVER_FAILED);
  }

  private static boolean hasFailure(Volume volume, ReasonCode code) {
    return volume.moveFailure() != null && volume.moveFailure().is(code);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        switch (change) {
          case Change.Updated(Task before, Task after) ->
              before.desired() != after.desired()
                  || after.state().isTerminal()
                  || (after.state().isAfter(TaskState.PREPARING)
                      && !before.state().isAfter(TaskState.PREPARING));
          case Change.WaitReasonChanged changed -> changed.kind() == Kind.VOLUME;
          default ->
              switch (change.resource()) {
                case Volume _, Node _, Service _, Task _, ScheduledBackup _ -> true;
                case null, default -> false;
              };
        };
    return relevant && state.count(Kind.VOLUME) > 0
        ? allKeys(state, Observations.none()).collect(Collectors.toSet())
        : Set.of();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .resource(Kind.VOLUME, key)
        .map(Volume.class::cast)
        .filter(volume -> volume.node() != null && needsAttention(state, volume))
        .map(volume ->
            attemptOf(volume)
                .map(attempt -> VolumeMoves.of(state, attempt))
                .orElseGet(() -> Standbys.members(state, volume)))
        // A volume that was added to a service during its failover is not part of that.
        .filter(group -> group.stream().map(FailoverController::attemptOf).distinct().count() == 1)
        .filter(group ->
            group.stream()
                .filter(volume -> needsAttention(state, volume))
                .findFirst()
                .filter(volume -> volume.id().equals(key))
                .isPresent())
        .map(group -> new View(state, observations, group));
  }

  private static Optional<Id> attemptOf(Volume volume) {
    return FailingOver.of(volume).map(it -> it.move().attempt());
  }

  @Override
  public Plan plan(View view, Instant now) {
    if (view.group().stream()
        .anyMatch(it -> it.former() != null && Failbacks.isTakenOver(view.state(), it))) {
      return update(view, volume -> volume.withFormer(null));
    }
    FailoverAssessment assessment = FailoverTargets.assess(view.state(), view.group());
    @Nullable FailingOver operation = FailingOver.of(view.first()).orElse(null);
    if (operation == null) {
      return switch (assessment.decideAutomatic(now)) {
        case Decision.NotNeeded _ ->
            update(view, it -> hasOutcome(it) ? it.withMoveFailure(null) : it);
        case Decision.Wait wait ->
            wait.until() == null ? Plan.empty() : Plan.requeueAt(wait.until());
        case Decision.Refuse(Reason cause) -> {
          Reason reason = ReasonCode.VOLUME_FAILOVER_REFUSED.of().causedBy(cause);
          yield update(
              view, it -> it.withMoveFailure(reason), EventReason.VOLUME_FAILOVER_REFUSED, reason);
        }
        case Decision.Start _ -> planStart(view);
      };
    }
    Failover failover = operation.failover();
    return assessment
        .findCancellation(operation)
        .map(ReasonCode.VOLUME_FAILOVER_CANCELED.of()::causedBy)
        .map(reason ->
            update(
                view,
                it -> Failovers.aborted(it, reason),
                EventReason.VOLUME_FAILOVER_CANCELED,
                reason))
        .orElseGet(() -> failover.fenced() ? Plan.empty() : planFence(view, failover, now));
  }

  private Plan planStart(View view) {
    ClusterState state = view.state();
    Id attempt = Id.derive(view.first().id(), "failover", state.revision().value());
    return update(
        view,
        volume -> Failovers.started(state, volume, attempt, true, List.of()),
        EventReason.VOLUME_FAILOVER_STARTED,
        Failovers.describeStart(state, view.group()));
  }

  /** The restart controller ends the desired state of the writers, which starts their fences. */
  private static Plan planFence(View view, Failover failover, Instant now) {
    ClusterState state = view.state();
    boolean up = Failovers.primary(state, view.group()).filter(it -> !it.isDown()).isPresent();
    Instant fencedAt = now;
    for (Task task : Failovers.writers(state, view.group())) {
      if (up
          ? !task.state().isTerminal()
          : task.shouldRun() && SingletonFence.mayHoldLease(state, task)) {
        return Plan.empty();
      }
      SingletonFence fence = SingletonFence.forService(task.service(), state, view.observations());
      for (SingletonFence.Holder holder : fence.holders()) {
        if (holder.task().equals(task) && fence.safeAfter(holder).isAfter(fencedAt)) {
          fencedAt = fence.safeAfter(holder);
        }
      }
    }
    return now.isBefore(fencedAt)
        ? Plan.requeueAt(fencedAt)
        : update(
            view,
            volume ->
                volume.withMove(
                    FailingOver.of(volume)
                        .orElseThrow()
                        .move()
                        .withFailover(failover.withFenced(true))));
  }

  /** Changes the volumes, and records an event for each one that changes. */
  private Plan update(View view, UnaryOperator<Volume> change, EventReason event, Reason detail) {
    Plan plan = update(view, change);
    Stream<Mutation> events =
        view.group().stream()
            .filter(volume -> !change.apply(volume).equals(volume))
            .map(volume -> event(volume, event, detail));
    return Plan.of(plan.preconditions(), Stream.concat(plan.mutations().stream(), events).toList());
  }

  private static Plan update(View view, UnaryOperator<Volume> change) {
    List<Mutation> mutations =
        view.group().stream()
            .filter(volume -> !change.apply(volume).equals(volume))
            .<Mutation>map(volume -> new Mutation.Put(change.apply(volume)))
            .toList();
    return mutations.isEmpty()
        ? Plan.empty()
        : Plan.of(view.group().stream().map(Precondition::unchanged).toList(), mutations);
  }
}
