package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import java.util.List;
import java.util.Optional;

/**
 * The last known state of the copy to which a volume is bound. The bound node may be down, or may
 * have left the cluster.
 */
public sealed interface VolumeBinding {
  /** No node is bound. */
  record Unbound() implements VolumeBinding {}

  /** A task is assigned, but no container is known to have mounted the volume. */
  record Provisional(Id node) implements VolumeBinding {}

  /** The node has the data, but has not reported its stamp yet. */
  record Unstamped(Id node) implements VolumeBinding {}

  /** The node has reported the stamp. */
  record Intact(Id node) implements VolumeBinding {}

  /** The bound copy was deleted, and may have been created again. */
  record Missing(Id node) implements VolumeBinding {}

  /** A node has reported the stamp of a generation that the cluster state has lost. */
  record Outdated(Id node, VolumeStamp newer) implements VolumeBinding {}

  /** Returns the state of a volume's binding. */
  static VolumeBinding of(Volume volume) {
    if (volume.node() == null) {
      return new Unbound();
    } else if (volume.newer() != null) {
      return new Outdated(volume.node(), volume.newer());
    } else if (volume.missing()) {
      return new Missing(volume.node());
    } else if (volume.stamped()) {
      return new Intact(volume.node());
    }
    return volume.provisional() ? new Provisional(volume.node()) : new Unstamped(volume.node());
  }

  /** Returns whether a volume's binding is {@link Outdated}. */
  static boolean isOutdated(Volume volume) {
    return of(volume) instanceof Outdated;
  }

  /** Returns the stamp that makes a volume's binding {@link Outdated}, if there is one. */
  static Optional<VolumeStamp> newerStamp(Volume volume) {
    return of(volume) instanceof Outdated outdated
        ? Optional.of(outdated.newer())
        : Optional.empty();
  }

  /**
   * Returns the other states that can follow within one {@linkplain Volume#generation generation}.
   * Only a new generation ends {@link Outdated}, because the newer copy stays newer.
   */
  default List<Class<? extends VolumeBinding>> successors() {
    return switch (this) {
      case Unbound _, Outdated _ -> List.of();
      case Provisional _ -> List.of(Unstamped.class, Intact.class, Missing.class, Outdated.class);
      case Unstamped _ -> List.of(Intact.class, Missing.class, Outdated.class);
      case Intact _ -> List.of(Missing.class, Outdated.class);
      case Missing _ -> List.of(Intact.class, Outdated.class);
    };
  }
}
