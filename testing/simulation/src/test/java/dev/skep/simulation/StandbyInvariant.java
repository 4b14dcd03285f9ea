package dev.skep.simulation;

import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Standbys;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks the rounds that the cluster state names against the content of the simulated volumes. */
final class StandbyInvariant implements Invariant {
  private static final String KEPT =
      "the last complete standby copy is never overwritten or deleted";
  private static final String COMPLETE =
      "a committed round has every earlier write, from one moment for all volumes";

  private final SimWorld world;
  private final Set<String> observed = new TreeSet<>();
  private final Set<String> deletedByUsers = new HashSet<>();
  private final Map<SimVolume, NavigableMap<Instant, SimVolume.Content>> writes = new HashMap<>();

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

  /** Records that the writes in a volume's current content have been acknowledged. */
  void acknowledge(SimVolume volume) {
    writes
        .computeIfAbsent(volume, _ -> new TreeMap<>())
        .put(world.eventQueue().now(), volume.content);
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    deletedByUsers.add(volume.name + " " + volume.copy);
  }

  /** Checks that each copy holds its committed round. A move may complete or replace a copy. */
  void checkRoundsHeld() {
    for (Volume volume :
        world.consensus().state().volumes().filter(it -> it.move() == null).toList()) {
      Standbys.of(volume)
          .rounds()
          .forEach(round -> {
            if (find(volume, round).isEmpty() && !isExcused(volume, round)) {
              throw new InvariantViolation(KEPT, volume.name() + " has lost " + round);
            }
          });
      Standby.@Nullable Round inherited = Standbys.of(volume).inherited();
      if (inherited != null && isOverwritten(volume, inherited)) {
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
        checkKept(before, Standbys.of(after));
        Standby.@Nullable Round latest = Standbys.of(after).latest();
        if (latest != null && !latest.equals(Standbys.of(before).latest())) {
          checkComplete(state, before, after, latest);
        }
      } else if (change instanceof Change.Deleted(Volume before)) {
        checkKept(before, Standby.NONE);
      }
    }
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
    Optional<Instant> missing = findMissingWrite(round, latest.capturedAt());
    if (missing.isPresent()) {
      throw new InvariantViolation(
          COMPLETE, volume.name() + " lacks the write at " + missing.get());
    }
    // The volumes of a switchover inherit their round one after another.
    boolean isNew =
        (previous == null || !previous.capture().equals(latest.capture()))
            && !latest.equals(Standbys.of(before).inherited());
    if (isNew
        && Standbys.groupOf(state, volume.name()).filter(it -> it.latest().isEmpty()).isPresent()) {
      throw new InvariantViolation(
          COMPLETE, "the other volumes of " + volume.name() + " lack " + latest);
    }
  }

  /**
   * Returns the time of the last write that was acknowledged before a time, if a round lacks it.
   */
  Optional<Instant> findMissingWrite(SimVolume.Round round, Instant before) {
    return Optional.ofNullable(
            writes.getOrDefault(round.original(), new TreeMap<>()).lowerEntry(before))
        .filter(write -> !round.content().includes(write.getValue()))
        .map(Map.Entry::getKey);
  }

  private boolean isExcused(Volume volume, Standby.Round round) {
    return deletedByUsers.contains(volume.name() + " " + round.copy().id())
        || world.hostOf(round.copy().node()).isEmpty();
  }

  private Optional<SimVolume.Round> find(Volume volume, Standby.Round round) {
    return world
        .hostOf(round.copy().node())
        .flatMap(host -> host.engine().volume(volume.name()))
        .filter(copy -> copy.copy.equals(round.copy().id()))
        .flatMap(copy -> copy.round(round.capture()));
  }
}
