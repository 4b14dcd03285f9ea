package dev.skep.api.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The position of a copy in the history of a volume's writes. Whatever chooses, leaves, or deletes
 * a copy {@linkplain #compareWith compares} positions.
 */
public sealed interface HistoryPosition {
  /** How a copy relates to another one. */
  enum Order {
    /** It has all writes of the other copy, and may have more. */
    NEWER,
    /** The other copy has all of its writes, and may have more. */
    OLDER,
    /** Each copy may have writes that the other lacks. */
    DIVERGED,
    /** The copies are not known to have a common history. */
    UNKNOWN
  }

  /** The bound copy, which has all writes of the current history. */
  record Primary() implements HistoryPosition {}

  /** A standby round or a snapshot, which has the writes before a time on the cluster's clock. */
  record At(Instant time) implements HistoryPosition {}

  /** The source of an earlier move. The time of its last write is not recorded. */
  record Previous() implements HistoryPosition {}

  /** A copy that was bound in a later generation, which the cluster state has lost. */
  record Ahead(long generation) implements HistoryPosition {}

  /** A copy whose last writes a failover, release, or restore has given up. */
  record Abandoned() implements HistoryPosition {}

  /** A copy without a stamp, or whose stamp does not fit the history that the cluster knows. */
  record Unknown() implements HistoryPosition {}

  /** Returns the position of a round of the volume's current data. */
  static HistoryPosition of(Standby.Round round) {
    return new At(round.capturedAt());
  }

  /**
   * Returns the position of a snapshot. One from before the volume existed has other data, and one
   * that the former primary saved after the promoted round has writes that the failover gave up.
   */
  static HistoryPosition of(Volume volume, SavedSnapshot snapshot) {
    if (volume.promotedRound() != null
        && snapshot.takenAt().isAfter(volume.promotedRound())
        && !snapshot.node().equals(volume.node())) {
      return new Abandoned();
    }
    // Unlike the times, a mark remains comparable after the cluster's time has been set back.
    boolean marked =
        snapshot.mark() != null
            && volume.node() != null
            && snapshot.mark().generation() >= volume.lineage();
    return marked
            || volume.restore() != null
            || !volume.meta().createdAt().isAfter(snapshot.takenAt())
        ? new At(snapshot.takenAt())
        : new Unknown();
  }

  /** Returns the position of what a node has under the name of a volume. */
  static HistoryPosition of(Volume volume, Node node) {
    Standby standby = Standbys.of(volume);
    @Nullable VolumeStamp stamp = node.description().volumeStamp(volume.name());
    if (node.id().equals(volume.node())) {
      // A copy that has the volume's stamp without being the bound instance went back in time.
      boolean rewound =
          stamp != null
              && stamp.volume().equals(volume.id())
              && !stamp.isSameInstance(volume.stamp());
      return !volume.hasLostBoundCopy() ? new Primary() : rewound ? new Abandoned() : new Unknown();
    } else if (volume.releasedNodes().contains(node.id())
        || DivergedCopies.heldBy(volume, node).isPresent()
        || standby.retained().stream().anyMatch(it -> it.copy().node().equals(node.id()))) {
      return new Abandoned();
    } else if (stamp == null) {
      // A copy that receives a move or a round has only data of the primary.
      return node.description().hasLocalVolume(volume.name())
              && Switchovers.copyOn(volume, node.id()).isEmpty()
          ? new Unknown()
          : new Previous();
    } else if (volume.isLeftBehind() && stamp.volume().equals(volume.id()) && !stamp.bound()) {
      return new Previous();
    } else if (volume.node() == null || !stamp.volume().equals(volume.id())) {
      return new Unknown();
    }
    if (!stamp.supersedes(volume.stamp())) {
      return new Previous();
    }
    // A lost history may have used the copy before it marked the copy as outdated.
    return stamp.bound() ? new Ahead(stamp.generation()) : new Unknown();
  }

  /** Returns how this copy relates to another copy of the volume. Equal copies are both older. */
  default Order compareWith(HistoryPosition other) {
    if (this instanceof Unknown || other instanceof Unknown) {
      return Order.UNKNOWN;
    } else if (this instanceof Abandoned || other instanceof Abandoned) {
      return Order.DIVERGED;
    } else if (this instanceof Ahead(long own) && other instanceof Ahead(long theirs)) {
      return own > theirs ? Order.NEWER : Order.OLDER;
    } else if (this instanceof At(Instant own) && other instanceof At(Instant theirs)) {
      return own.isAfter(theirs) ? Order.NEWER : Order.OLDER;
    } else if (other instanceof Ahead || (other instanceof Primary && !(this instanceof Ahead))) {
      return Order.OLDER;
    }
    return this instanceof Ahead || this instanceof Primary ? Order.NEWER : Order.UNKNOWN;
  }
}
