package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the rounds that the cluster state names against the content of the simulated volumes. */
final class StandbyInvariant implements Invariant {
  private static final String KEPT =
      "the last complete standby copy is never overwritten or deleted";
  private static final String COMPLETE =
      "a committed round has every earlier write, from one moment for all volumes";

  private final SimWorld world;
  private final Set<String> observed = new TreeSet<>();
  private final Set<String> excused = new HashSet<>();

  /** The rounds in a restored cluster state, which the lost history may have replaced. */
  private final Set<Id> restoredRounds = new HashSet<>();

  /** The inherited rounds that a leader has tried to keep. A group gives them up together. */
  private final Set<Id> inheritAttempts = new HashSet<>();

  StandbyInvariant(SimWorld world) {
    this.world = world;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  void observe(String outcome) {
    observed.add(outcome);
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    excuse(volume);
  }

  /** Records that a user has deleted a copy, or that its round continues under another name. */
  void excuse(SimVolume copy) {
    excused.add(copy.name + " " + copy.copy);
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    restored
        .volumes()
        .map(Standbys::of)
        .flatMap(standby -> Stream.concat(standby.rounds(), Stream.ofNullable(standby.inherited())))
        .forEach(round -> restoredRounds.add(round.capture()));
  }

  /** Checks that each copy holds its committed round. A move may complete or replace a copy. */
  void checkRoundsHeld() {
    for (Volume volume :
        world.consensus().state().volumes().filter(it -> it.move() == null).toList()) {
      // After a release, a task can bind a copy that a failed switchover has marked as complete.
      Standbys.of(volume).retained().stream()
          .filter(round -> round.copy().node().equals(volume.node()))
          .flatMap(round -> world.hostOf(round.copy().node()).stream())
          .flatMap(host -> host.engine().volume(volume.name()).stream())
          .filter(copy -> !copy.incomplete)
          .forEach(this::excuse);
      Standbys.of(volume)
          .rounds()
          .forEach(round -> {
            if (find(volume, round).isEmpty() && !isExcused(volume, round)) {
              throw new InvariantViolation(KEPT, volume.name() + " has lost " + round);
            }
          });
      // A round whose time is too late lacks no write until the service makes the next one.
      Standby.@Nullable Round latest = Standbys.of(volume).latest();
      if (latest != null) {
        find(volume, latest).ifPresent(round -> checkWrites(volume, round, latest.capturedAt()));
      }
      Standby.@Nullable Round inherited = Standbys.of(volume).inherited();
      if (inherited != null
          && isOverwritten(volume, inherited)
          && !restoredRounds.contains(inherited.capture())) {
        throw new InvariantViolation(KEPT, "the former primary has lost " + volume.name());
      }
    }
  }

  private boolean isOverwritten(Volume volume, Standby.Round inherited) {
    return world
        .hostOf(inherited.copy().node())
        .flatMap(host -> host.engine().volume(volume.name()))
        .filter(copy -> copy.copy.equals(inherited.copy().id()) && copy.rounds.isEmpty())
        .isPresent();
  }

  @Override
  public void check(Commit commit) {
    ClusterState state = commit.committed().state();
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Volume before, Volume after)) {
        if (!isRestoringOntoStandby(state, before)) {
          checkKept(before, Standbys.of(after));
        }
        checkInheritedKept(state, before, after);
        if (Switchovers.isInProgress(before) && after.move() == null) {
          observeSwitchover(state, before, after);
        }
        Standby.@Nullable Round latest = Standbys.of(after).latest();
        if (latest != null && !latest.equals(Standbys.of(before).latest())) {
          checkComplete(state, before, after, latest);
        }
      } else if (change instanceof Change.Deleted(Volume before)) {
        checkKept(before, Standby.NONE);
      }
    }
  }

  /** A user can choose the standby's node for a restore, whose staging volume receives the copy. */
  private static boolean isRestoringOntoStandby(ClusterState state, Volume volume) {
    Standby.@Nullable Round latest = Standbys.of(volume).latest();
    return latest != null
        && state
            .backups()
            .flatMap(ScheduledBackup::activeRestores)
            .anyMatch(restore ->
                restore.phase() == VolumeRestore.Phase.SWITCHING
                    && restore.volume().equals(volume.name())
                    && restore.node().equals(latest.copy().node()));
  }

  /** Called when a leader begins to turn the data of a former primary into a round. */
  void onInheriting(Standby.Round round) {
    inheritAttempts.add(round.capture());
  }

  /** Once the state no longer names an inherited round, the next round overwrites its data. */
  private void checkInheritedKept(ClusterState state, Volume before, Volume after) {
    Standby.@Nullable Round inherited = Standbys.of(before).inherited();
    Standby standby = Standbys.of(after);
    if (inherited != null
        && standby.inherited() == null
        && standby.latest() == null
        && inherited.copy().equals(standby.target())
        && before.generation() == after.generation()
        && state.node(inherited.copy().node()).isPresent()
        && !inheritAttempts.contains(inherited.capture())) {
      throw new InvariantViolation(
          "the data of a former primary becomes a round if possible", after.name());
    }
  }

  private void observeSwitchover(ClusterState state, Volume before, Volume after) {
    String cause =
        Optional.ofNullable(before.node())
            .flatMap(state::node)
            .filter(Switchovers::isDraining)
            .map(node -> node.isShuttingDown() ? "shutdown " : "drain ")
            .orElse("");
    observe(
        Objects.equals(before.node(), after.node())
            ? "switchover failed"
            : cause + "switched over");
  }

  /** The state must keep naming the round of a missing volume, until a failover promotes it. */
  private void checkKept(Volume before, Standby after) {
    Standby.@Nullable Round latest = Standbys.of(before).latest();
    if (latest != null
        && before.missing()
        && before.move() == null
        && find(before, latest).isPresent()) {
      observe("only copy is kept");
      if (after.rounds().noneMatch(it -> it.copy().id().equals(latest.copy().id()))) {
        throw new InvariantViolation(
            KEPT, "the missing volume " + before.name() + " has given up " + latest);
      }
    }
  }

  private void checkComplete(
      ClusterState state, Volume before, Volume volume, Standby.Round latest) {
    Standby.@Nullable Round previous = Standbys.of(before).latest();
    observe(
        previous == null || previous.copy().equals(latest.copy())
            ? "round committed"
            : "standby changes its node");
    if (isExcused(volume, latest)) {
      return;
    }
    SimVolume.Round round =
        find(volume, latest)
            .orElseThrow(
                () -> new InvariantViolation(COMPLETE, volume.name() + " does not hold " + latest));
    checkWrites(volume, round, latest.capturedAt());
    // The volumes of a switchover inherit their round one after another.
    boolean isNew =
        (previous == null || !previous.capture().equals(latest.capture()))
            && !latest.equals(Standbys.of(before).inherited());
    // A volume without a target has joined the group after the round was planned.
    List<Volume> members =
        Standbys.groupOf(state, volume.name()).stream()
            .flatMap(group -> group.volumes().stream())
            .filter(it -> Standbys.of(it).target() != null)
            .toList();
    // After a restore of the cluster state, volumes without a group adopt a lost round one by one.
    boolean adopted =
        world.consensus().restores() > 0
            && members.stream()
                .allMatch(it ->
                    Stream.ofNullable(Standbys.of(it).latest())
                        .anyMatch(own -> find(it, own.withCapture(latest.capture())).isPresent()));
    if (isNew && !adopted && members.size() > 1 && Standbys.latest(members).isEmpty()) {
      throw new InvariantViolation(
          COMPLETE, "the other volumes of " + volume.name() + " lack " + latest);
    }
  }

  /**
   * Returns the time of the last write that was acknowledged before a time, if a round lacks it.
   * After a switchover, the primary is not the volume from which the round was taken.
   */
  Optional<Instant> findMissingWrite(Volume volume, SimVolume.Round round, Instant before) {
    Optional<SimVolume> primary =
        Optional.ofNullable(volume.node())
            .flatMap(world::hostOf)
            .flatMap(host -> host.engine().volume(volume.name()))
            .filter(it -> it.stamp != null && it.stamp.isSameInstance(volume.stamp()));
    return Stream.concat(Stream.of(round.original()), primary.stream())
        .flatMap(source -> source.findWriteMissingFrom(round.content(), before).stream())
        .findFirst();
  }

  private void checkWrites(Volume volume, SimVolume.Round round, Instant capturedAt) {
    Optional<Instant> missing = findMissingWrite(volume, round, capturedAt);
    if (missing.isPresent()) {
      throw new InvariantViolation(
          COMPLETE, volume.name() + " lacks the write at " + missing.get());
    }
  }

  private boolean isExcused(Volume volume, Standby.Round round) {
    return excused.contains(volume.name() + " " + round.copy().id())
        || world.hostOf(round.copy().node()).isEmpty()
        || restoredRounds.contains(round.capture());
  }

  private Optional<SimVolume.Round> find(Volume volume, Standby.Round round) {
    return world
        .hostOf(round.copy().node())
        .flatMap(host -> host.engine().volume(volume.name()))
        // A copy with a stamp has been bound, so it no longer holds a round.
        .filter(copy -> copy.copy.equals(round.copy().id()) && copy.stamp == null)
        .flatMap(copy -> copy.round(round.capture()));
  }
}
