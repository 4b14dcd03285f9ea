package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumePositions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the steps that make the recorded standbys of a group agree with what the nodes hold. They
 * take precedence over the rounds of {@link StandbyPlanner}, and do not need the primary.
 */
final class StandbyRepair {
  /** Number of refusals after which the data of a former primary is no longer a round. */
  static final int MAX_INHERIT_REFUSALS = 3;

  private final StandbySnapshot snapshot;
  private final StandbyProgress progress;
  private final ClusterState state;
  private final List<Volume> volumes;

  StandbyRepair(StandbySnapshot snapshot, StandbyProgress progress) {
    this.snapshot = snapshot;
    this.progress = progress;
    this.state = snapshot.state();
    this.volumes = snapshot.volumes();
  }

  /** Returns the update that the nodes' reports or the latest call require. */
  Optional<StandbyStep> correct() {
    return snapshot
        .update(this::withCurrentNodes)
        .or(this::raisePositions)
        .or(() -> snapshot.update(this::withInheritedRound))
        .or(() -> snapshot.update(this::withHeldRound));
  }

  /**
   * Records the marks of the rounds that the copies hold. They are later than the committed ones if
   * the cluster state has gone back in time, which the primary's disk may have done too.
   */
  private Optional<StandbyStep> raisePositions() {
    List<Volume> raised = volumes.stream().map(this::withHeldMarks).toList();
    return raised.equals(volumes)
        ? Optional.empty()
        : Optional.of(new StandbyStep.Update(raised, StandbyStep.Update.Outcome.NONE));
  }

  private Volume withHeldMarks(Volume volume) {
    return progress.held.entrySet().stream()
        .filter(copy -> copy.getKey().volume().equals(volume.name()))
        .flatMap(copy -> copy.getValue().stream())
        .flatMap(round -> Stream.ofNullable(round.mark()))
        .filter(mark -> mark.generation() == volume.generation())
        .max(Comparator.comparingLong(VolumeMark::position))
        .filter(_ -> VolumePositions.appliesTo(state, volume))
        .map(mark -> mark.recordIn(volume))
        .orElse(volume);
  }

  /** Returns the update that drops a standby for which no service asks, once that is safe. */
  Optional<StandbyStep> dropUnwanted() {
    return snapshot.update(this::unwanted);
  }

  /**
   * Recovers the copies that a switchover has marked as complete before it failed. They still hold
   * their rounds, but would otherwise look like unrelated volumes.
   */
  Optional<StandbyStep> reopen() {
    boolean awaitsReport = false;
    for (Volume volume : volumes) {
      Optional<Standby.Copy> copy =
          Switchovers.copies(volume)
              .filter(it -> isListedWithoutStamp(volume, it.node()))
              .findFirst();
      StandbyProgress.@Nullable Reopening last = progress.reopenings.get(volume.name());
      if (copy.isEmpty()) {
        continue;
      } else if (last == null || snapshot.hasPassed(StandbyPlanner.CHECK_INTERVAL, last.at())) {
        return Optional.of(new StandbyStep.Reopen(volume.name(), copy.get()));
      }
      awaitsReport |= !last.refused();
    }
    return awaitsReport ? Optional.of(StandbyPlanner.WAIT) : Optional.empty();
  }

  /**
   * Makes the data of the former primary a round as soon as a switchover has ended, so that the new
   * primary can fail at any time. A round would overwrite that data, so none starts before.
   */
  Optional<StandbyStep> inherit() {
    return volumes.stream()
        .flatMap(volume ->
            Stream.ofNullable(Standbys.of(volume).inherited())
                .filter(round -> snapshot.isReady(round.copy().node()))
                .map(round -> inherit(volume, round)))
        .findFirst();
  }

  private StandbyStep inherit(Volume volume, Standby.Round round) {
    StandbyStep step = new StandbyStep.Inherit(volume.name(), round, volume.generation());
    StandbyProgress.@Nullable InheritFailures failures = progress.inheritFailures(round);
    if (hasBoundStamp(volume, round.copy().node())
        && !snapshot.hasPassed(StandbyPlanner.OUTAGE_TIMEOUT, round.capturedAt())) {
      // The node refuses until it has stamped its volume as outdated.
      return StandbyPlanner.WAIT;
    } else if (failures == null) {
      return step;
    }
    StandbyStep retry =
        snapshot.hasPassed(StandbyPlanner.CHECK_INTERVAL, failures.at())
            ? step
            : StandbyPlanner.WAIT;
    if (failures.refusals() < MAX_INHERIT_REFUSALS
        && !snapshot.hasPassed(StandbyPlanner.OUTAGE_TIMEOUT, failures.since())) {
      return retry;
    }
    // The rounds need the copy, but only an intact primary makes its data dispensable.
    boolean intact = volumes.stream().allMatch(it -> Standbys.isPrimaryIntact(state, it));
    return snapshot
        .update(it -> {
          Standby standby = Standbys.of(it).withProblem(failures.reason());
          return intact ? standby.withInherited(null) : standby;
        })
        .orElse(retry);
  }

  private boolean hasBoundStamp(Volume volume, Id node) {
    return state
        .node(node)
        .map(it -> it.description().volumeStamp(volume.name()))
        .filter(VolumeStamp::bound)
        .isPresent();
  }

  /** Commits an inherited round that its copy holds, and gives up one that it lacks. */
  private @Nullable Standby withInheritedRound(Volume volume) {
    Standby standby = Standbys.of(volume);
    Standby.@Nullable Round round = standby.inherited();
    if (round == null) {
      return volume.standby();
    } else if (state.node(round.copy().node()).isEmpty()) {
      return standby.withInherited(null);
    }
    @Nullable List<StandbyProgress.Held> held =
        progress.held.get(new StandbyProgress.Location(volume.name(), round.copy()));
    if (held == null) {
      return standby;
    }
    return StandbyProgress.holds(held, round.capture())
        ? standby.withInherited(null).withLatest(round).withProblem(null)
        : standby.withInherited(null);
  }

  private boolean isListedWithoutStamp(Volume volume, Id node) {
    return snapshot.isReady(node)
        && state
            .node(node)
            .map(Node::description)
            .filter(it -> it.hasLocalVolume(volume.name()) && it.volumeStamp(volume.name()) == null)
            .isPresent();
  }

  /**
   * The cleanup deletes the copies that the standby no longer names. The copy of a missing volume
   * is consistent only with the other copies of its round, so those stay too.
   */
  private @Nullable Standby unwanted(Volume volume) {
    Standby standby = Standbys.of(volume);
    boolean intact =
        Standbys.capturedWith(state, volume).stream()
            .allMatch(it -> Standbys.isPrimaryIntact(state, it));
    return standby.latest() == null || intact ? standby.withLatest(null).retired() : standby;
  }

  /** Follows the hosts that have joined again under a new ID, and forgets what no longer exists. */
  private @Nullable Standby withCurrentNodes(Volume volume) {
    @Nullable Standby standby = volume.standby();
    if (standby == null) {
      return null;
    }
    UnaryOperator<Standby.Round> follow = it -> it.withCopy(successor(volume, it.copy()));
    Standby.@Nullable Copy target = standby.target();
    return standby
        .withTarget(target == null ? null : successor(volume, target))
        .withLatest(standby.latest() == null ? null : follow.apply(standby.latest()))
        .withRetained(
            standby.retained().stream()
                .map(follow)
                .filter(round -> state.node(round.copy().node()).isPresent())
                .toList())
        .withPreviousNodes(
            standby.previousNodes().stream()
                .filter(id ->
                    (target != null && target.node().equals(id))
                        || state
                            .node(id)
                            .filter(node -> !node.description().lacksLocalVolume(volume.name()))
                            .isPresent())
                .toList());
  }

  private Standby.Copy successor(Volume volume, Standby.Copy copy) {
    if (state.node(copy.node()).filter(node -> !node.isDown()).isPresent()) {
      return copy;
    }
    return state.nodesById().stream()
        .filter(node -> snapshot.isReady(node.id()) && Standbys.isOn(state, copy, node.id()))
        .filter(node -> reports(node, volume, copy))
        .findFirst()
        .map(node -> new Standby.Copy(node.id(), copy.hostname(), copy.id()))
        .orElse(copy);
  }

  private static boolean reports(Node node, Volume volume, Standby.Copy copy) {
    @Nullable VolumeInventory inventory = node.description().volumes();
    return inventory != null && copy.id().equals(inventory.incomplete().get(volume.name()));
  }

  /**
   * Corrects a latest round that its copy does not hold. Either a user has deleted the copy, or the
   * cluster state has been restored, and the copies of all volumes have received a later round. The
   * group then adopts that round together, even if some copies still hold the earlier one.
   */
  private @Nullable Standby withHeldRound(Volume volume) {
    Standby.@Nullable Round latest = Standbys.of(volume).latest();
    @Nullable List<StandbyProgress.Held> held = heldBy(volume);
    if (latest == null || held == null || volumes.stream().noneMatch(this::lacksLatestRound)) {
      return volume.standby();
    }
    Optional<Standby.Round> later =
        held.stream()
            .filter(round -> round.capturedAt().isAfter(latest.capturedAt()))
            .filter(round -> !round.capturedAt().isAfter(snapshot.now()))
            .filter(round ->
                volumes.stream()
                    .map(this::heldBy)
                    .allMatch(it -> it != null && StandbyProgress.holds(it, round.capture())))
            .findFirst()
            .map(round -> latest.withCapture(round.capture()).withCapturedAt(round.capturedAt()));
    if (later.isPresent()) {
      return Standbys.of(volume).withLatest(later.get());
    } else if (!lacksLatestRound(volume)) {
      return volume.standby();
    }
    // Without the primary, a round of any time is worth keeping.
    return (held.isEmpty() && !exists(volume, latest.copy()))
            || Standbys.isPrimaryIntact(state, volume)
        ? Standbys.of(volume)
            .withLatest(null)
            .withProblem(ReasonCode.STANDBY_COPY_LOST.of(latest.copy().hostname()))
        : volume.standby();
  }

  /**
   * A copy reports no round if it was changed, or if a failed switchover has completed it. A user
   * can accept the first, and the second is reopened.
   */
  private boolean exists(Volume volume, Standby.Copy copy) {
    boolean mayBeComplete =
        volume.moveFailure() != null && volume.moveFailure().has(ReasonCode.VOLUME_MOVE_FAILED);
    return state
        .node(copy.node())
        .filter(node ->
            reports(node, volume, copy)
                || (mayBeComplete && node.description().hasLocalVolume(volume.name())))
        .isPresent();
  }

  private boolean lacksLatestRound(Volume volume) {
    Standby.@Nullable Round latest = Standbys.of(volume).latest();
    @Nullable List<StandbyProgress.Held> held = heldBy(volume);
    return latest != null && held != null && !StandbyProgress.holds(held, latest.capture());
  }

  private @Nullable List<StandbyProgress.Held> heldBy(Volume volume) {
    Standby.@Nullable Round latest = Standbys.of(volume).latest();
    return latest == null
        ? null
        : progress.held.get(new StandbyProgress.Location(volume.name(), latest.copy()));
  }

  /** Checks the latest round once in each term, and whenever its node does not report the copy. */
  Optional<StandbyStep> check() {
    Map<String, Standby.Copy> copies = new TreeMap<>();
    boolean reported = true;
    for (Volume volume : volumes) {
      Standby.@Nullable Round latest = Standbys.of(volume).latest();
      if (latest != null && snapshot.isReady(latest.copy().node())) {
        copies.put(volume.name(), latest.copy());
        reported &= reports(state.node(latest.copy().node()).orElseThrow(), volume, latest.copy());
      }
    }
    boolean due =
        progress.checkedAt == null
            || (!reported && snapshot.hasPassed(StandbyPlanner.CHECK_INTERVAL, progress.checkedAt))
            || (!progress.checked
                && snapshot.hasPassed(
                    StandbyPlanner.MAX_RETRY_DELAY.plus(StandbyPlanner.QUERY_TIMEOUT),
                    progress.checkedAt));
    return due && !copies.isEmpty() ? Optional.of(new StandbyStep.Check(copies)) : Optional.empty();
  }
}
