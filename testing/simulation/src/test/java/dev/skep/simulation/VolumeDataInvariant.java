package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.RestoreGroups;
import dev.skep.simulation.SimVolume.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Checks that the last complete copy of a volume is never deleted, except by a user, and that a
 * move or restore succeeds only with the right data. It inspects the content of the volumes.
 */
final class VolumeDataInvariant implements Invariant {
  private static final String NAME = "the last complete copy of a volume is never deleted";

  private final SimWorld world;
  private final List<Deletion> deletedByUsers = new ArrayList<>();
  private final Set<String> observed = new TreeSet<>();

  /** The original of each volume in a move, even if a user has deleted it since. */
  private final Map<Moved, SimVolume> originals = new HashMap<>();

  /** The volumes that have gone back in time, and can lack writes that a move has copied. */
  private final Set<SimVolume> rewound = new HashSet<>();

  private record Moved(Id attempt, String volume) {
    Moved(Volume volume) {
      this(Objects.requireNonNull(volume.move()).attempt(), volume.name());
    }
  }

  private record Deletion(SimVolume volume, long millis) {}

  VolumeDataInvariant(SimWorld world) {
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
    deletedByUsers.add(new Deletion(volume, world.eventQueue().millis()));
  }

  @Override
  public void onVolumeRewound(SimHost host, SimVolume volume) {
    rewound.add(volume);
  }

  /**
   * Checks a volume that a move is about to delete.
   *
   * <p>No user can rely on an incomplete copy, or on a volume that {@code --replace} gave up. Any
   * complete volume with the same name justifies their deletion, even one that a user has deleted
   * since the inspection. The data of any other volume must still exist elsewhere.
   *
   * @param inspectedAt the time of the latest inspection, in milliseconds
   */
  void checkMoveDeletes(SimVolume volume, Volume.Move move, long inspectedAt) {
    boolean replaced =
        move.replace()
            && volume.createdAt <= inspectedAt
            && !volume.copy.startsWith(move.attempt().toString());
    if (volume.incomplete || replaced) {
      Stream<SimVolume> deletedSince =
          deletedByUsers.stream().filter(it -> it.millis() >= inspectedAt).map(Deletion::volume);
      requireOtherCopy(
          volume,
          Stream.concat(existing(), deletedSince).filter(it -> it.name.equals(volume.name)));
    } else {
      requireOtherCopy(volume, existing().filter(other -> other.content.includes(volume.content)));
    }
  }

  /** Returns the number of volumes that users have deleted so far. */
  int userDeletions() {
    return deletedByUsers.size();
  }

  /** Checks the decision to delete a node's copy against the state on which it is based. */
  void checkAbandoned(ClusterState state, Id node, StoredVolume copy) {
    if (!copy.incomplete()
        || state
            .volumeByName(copy.name())
            .map(Volume::move)
            .filter(it -> it.target().equals(node))
            .isPresent()) {
      throw new InvariantViolation("a cleanup deletes only abandoned copies", copy.toString());
    }
  }

  /**
   * Checks an abandoned copy that the cleanup is about to delete.
   *
   * @param earlierDeletions the {@link #userDeletions} at the time of the inspection
   */
  void checkCleanupDeletes(SimVolume volume, int earlierDeletions) {
    Stream<SimVolume> deletedSince =
        deletedByUsers.stream().skip(earlierDeletions).map(Deletion::volume);
    requireOtherCopy(
        volume, Stream.concat(existing(), deletedSince).filter(it -> it.name.equals(volume.name)));
  }

  /** Checks a volume that a restore is about to delete. Its own download can be repeated. */
  void checkRestoreDeletes(SimVolume volume, String restore) {
    if (!volume.content.isDownloadOf(restore)) {
      requireOtherCopy(volume, existing().filter(other -> other.content.includes(volume.content)));
    }
  }

  /**
   * Checks the staging volume to which a restore switches. A restore cannot notice that a user has
   * replaced it since the latest inspection, whose time is in milliseconds.
   */
  void checkExchange(SimVolume staging, long inspectedAt) {
    if (staging.recreated && staging.createdAt < inspectedAt) {
      throw new InvariantViolation(
          "a restore does not switch to a re-created staging volume", staging.name);
    }
  }

  private static void requireOtherCopy(SimVolume volume, Stream<SimVolume> copies) {
    if (volume.content != Content.EMPTY
        && copies.noneMatch(other -> other != volume && !other.incomplete)) {
      throw new InvariantViolation(NAME, "no other volume has the data of " + volume.inspect());
    }
  }

  private Stream<SimVolume> existing() {
    return world.hosts().stream().flatMap(host -> host.engine().volumes().stream());
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Volume before, Volume after)
            when before.move() != null
                && before.failover().isEmpty()
                && before.move().target().equals(after.node()) ->
            checkMoved(before, before.move().target());
        case Change.Updated(Volume _, Volume after)
            when after.move() != null && !after.move().stopsTasks() ->
            find(Objects.requireNonNull(after.node()), after.name())
                .filter(original -> after.stamped() && after.matches(original.stamp))
                .ifPresent(original -> originals.put(new Moved(after), original));
        case Change.Updated(ScheduledBackup before, ScheduledBackup after) ->
            before
                .activeRestores()
                .flatMap(restore -> after.restore(restore.id()).stream())
                .filter(restore -> restore.phase() == VolumeRestore.Phase.SUCCEEDED)
                .forEach(restore -> checkRestored(after, restore));
        default -> {}
      }
    }
  }

  /** A user can delete either volume just before the commit, and the source can go back in time. */
  private void checkMoved(Volume volume, Id target) {
    observe("move succeeded");
    Optional<SimVolume> original =
        Optional.ofNullable(originals.remove(new Moved(volume)))
            .or(() -> find(Objects.requireNonNull(volume.node()), volume.name()));
    if (find(target, volume.name())
        .filter(copy -> copy.incomplete || original.filter(it -> !isCopyOf(it, copy)).isPresent())
        .isPresent()) {
      throw new InvariantViolation(
          "the copy that a move binds has every acknowledged write", volume.name());
    }
  }

  private boolean isCopyOf(SimVolume original, SimVolume copy) {
    return rewound.contains(original)
        ? copy.content.includes(original.content)
        : copy.content == original.content;
  }

  private void checkRestored(ScheduledBackup backup, VolumeRestore restore) {
    if (RestoreGroups.of(backup, restore).stream()
        .anyMatch(it ->
            it.isCancelable()
                || (it.failure() != null && it.failure().is(ReasonCode.VOLUME_RESTORE_FAILED)))) {
      throw new InvariantViolation(
          "a restore switches all volumes of its group or none", restore.toString());
    }
    if (find(restore.node(), restore.volume())
        .filter(
            volume -> volume.incomplete || !volume.content.isDownloadOf(restore.id().toString()))
        .isPresent()) {
      throw new InvariantViolation(
          "a successful restore leaves the snapshot in the volume", restore.toString());
    }
  }

  /** A volume that a user has replaced counts as deleted. */
  private Optional<SimVolume> find(Id node, String name) {
    return world
        .hostOf(node)
        .flatMap(host -> host.engine().volume(name))
        .filter(volume -> !volume.recreated);
  }
}
