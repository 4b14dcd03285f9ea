package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.FailoverTargets;
import dev.skep.controllers.placement.VolumeCopies;
import dev.skep.controllers.slots.SingletonFence;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts automatic failovers, waits until the tasks on the primary are fenced, and cancels a
 * failover whose conditions have ended. {@link dev.skep.controllers.volume.FailoverPlanner}
 * promotes the copies once they are fenced. It also lets the first task start on a promoted copy,
 * which rules out a {@linkplain Failbacks failback}. The key is the first volume of a group.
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

    /** A host that has joined again takes over the binding once the failover has ended. */
    private boolean isPrimaryLost() {
      return Failovers.isPrimaryLost(state, group)
          && !group.stream().allMatch(it -> VolumeCopies.successor(state, it).isPresent());
    }
  }

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.volumes().filter(volume -> needsAttention(state, volume)).map(Volume::id);
  }

  private static boolean needsAttention(ClusterState state, Volume volume) {
    return volume.failover().isPresent()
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
    Optional<Failover> failover = view.first().failover();
    if (failover.isEmpty()) {
      return planStart(view, now);
    }
    return findCancellation(view, failover.get())
        .map(ReasonCode.VOLUME_FAILOVER_CANCELED.of()::causedBy)
        .map(reason ->
            update(view, it -> Failovers.aborted(it, reason), "VolumeFailoverCanceled", reason))
        .orElseGet(
            () -> failover.get().fenced() ? Plan.empty() : planFence(view, failover.get(), now));
  }

  private Plan planStart(View view, Instant now) {
    ClusterState state = view.state();
    List<Volume> group = view.group();
    if (!view.isPrimaryLost()) {
      return update(view, volume -> hasOutcome(volume) ? volume.withMoveFailure(null) : volume);
    }
    @Nullable Node primary = Failovers.primary(state, group).orElse(null);
    @Nullable Instant downSince = primary == null ? null : primary.status().downSince();
    Optional<Duration> maxAge = automaticMaxAge(state, group);
    if (primary == null
        || downSince == null
        || maxAge.isEmpty()
        || group.stream().anyMatch(it -> VolumeAction.START_FAILOVER.isBlocked(state, it.name()))
        || group.stream().anyMatch(it -> hasFailure(it, ReasonCode.VOLUME_FAILOVER_FAILED))) {
      return Plan.empty();
    } else if (!VolumeRecovery.isLost(primary, now)) {
      return Plan.requeueAt(downSince.plus(VolumeRecovery.MAX_REBOOT_TIME).plusMillis(1));
    }
    Optional<Reason> refusal =
        Failovers.findNewerBinding(state, group)
            .or(() -> Failovers.findMissingCopy(state, group))
            .or(() -> Failovers.findReplacedCompanion(state, group))
            .or(() -> findExcessiveLoss(view, downSince, maxAge.get()))
            .or(() -> Failovers.findUnfencedWriter(state, group))
            .or(() -> FailoverTargets.findObstacle(state, group))
            .or(() -> Standbys.findStartProblem(state, group));
    if (refusal.isPresent()) {
      Reason reason = ReasonCode.VOLUME_FAILOVER_REFUSED.of().causedBy(refusal.get());
      // Nodes reconnect within seconds of an election.
      return reason.has(ReasonCode.NODE_CONNECTING)
          ? Plan.empty()
          : update(view, it -> it.withMoveFailure(reason), "VolumeFailoverRefused", reason);
    }
    Id attempt = Id.derive(view.first().id(), "failover", state.revision().value());
    return update(
        view,
        volume -> Failovers.started(state, volume, attempt, true, false),
        "VolumeFailoverStarted",
        Failovers.describeStart(state, group));
  }

  /**
   * Returns the lowest {@code max_age} if all services that ask for the standby allow an automatic
   * failover. The result is empty if no task needs the volumes, because waiting costs nothing then.
   */
  private static Optional<Duration> automaticMaxAge(ClusterState state, List<Volume> group) {
    return Standbys.groupOf(state, group.getFirst().name())
        .filter(it -> it.spec().failover() == StandbySpec.Failover.AUTOMATIC)
        .filter(it ->
            it.services().stream()
                .anyMatch(service -> FailoverTargets.hasFollower(state, service, group)))
        .map(it -> it.spec().maxAge());
  }

  /**
   * A primary that is only disconnected accepts writes until its leases expire. The copy does not
   * age after that, so a long wait never prevents a failover.
   */
  private static Optional<Reason> findExcessiveLoss(View view, Instant downSince, Duration maxAge) {
    ClusterState state = view.state();
    Duration lease =
        Failovers.writers(state, view.group()).stream()
            .flatMap(task -> state.serviceRevision(task.revision()).stream())
            .flatMap(revision -> revision.spec().task().isolation().singletonLease().stream())
            .max(Comparator.naturalOrder())
            .orElse(Duration.ZERO);
    Duration age =
        Duration.between(Failovers.round(state, view.group()).capturedAt(), downSince.plus(lease));
    return age.compareTo(maxAge) > 0
        ? Optional.of(
            ReasonCode.VOLUME_STANDBY_TOO_OLD.of(
                Math.ceilDiv(age.toMillis(), 1000) + " s", maxAge.toSeconds() + " s"))
        : Optional.empty();
  }

  /**
   * A failover that may have marked a copy as complete waits for a standby that is down, unless the
   * primary can continue instead.
   */
  private static Optional<Reason> findCancellation(View view, Failover failover) {
    ClusterState state = view.state();
    Id target = Objects.requireNonNull(view.first().move()).target();
    @Nullable Node standby = state.node(target).orElse(null);
    boolean switching = FailingOver.of(view.first()).orElseThrow().isSwitching();
    if (!view.isPrimaryLost() && (!switching || standby == null || standby.isDown())) {
      return Optional.of(ReasonCode.VOLUME_PRIMARY_RETURNED.of(view.first().hostname()));
    } else if (standby == null) {
      return Optional.of(unavailable(target.toString(), ReasonCode.NODE_REMOVED));
    } else if (switching) {
      return Optional.empty();
    } else if (standby.isDown()) {
      return Optional.of(unavailable(standby.meta().name(), ReasonCode.NODE_DOWN));
    } else if (standby.availability() != Node.Availability.ACTIVE) {
      return Optional.of(
          unavailable(
              standby.meta().name(),
              standby.isDrained() ? ReasonCode.NODE_DRAINED : ReasonCode.NODE_PAUSED));
    }
    return Failovers.findNewerBinding(state, view.group())
        .or(() -> findLateObstacle(view, standby).filter(_ -> failover.automatic()))
        // A manual failover can begin while the primary is up and able to stop its tasks.
        .or(() ->
            Failovers.findUnfencedWriter(state, view.group())
                .filter(_ -> !failover.automatic() && !failover.forced() && !failover.fenced()));
  }

  /** The node can lose its room or an image during the fencing. An election changes neither. */
  private static Optional<Reason> findLateObstacle(View view, Node standby) {
    return standby.status().state() == Node.State.READY
        ? FailoverTargets.findObstacle(view.state(), view.group(), standby)
            .or(() -> Standbys.findStartProblem(view.state(), view.group()))
        : Optional.empty();
  }

  private static Reason unavailable(String node, ReasonCode cause) {
    return ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE.of(node).causedBy(cause.of(""));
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
  private Plan update(View view, UnaryOperator<Volume> change, String event, Reason detail) {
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
