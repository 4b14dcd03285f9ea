package dev.skep.api.volume;

import dev.skep.api.model.Volume;
import java.util.Set;

/**
 * The last known state of the copy to which a volume is bound. This is independent of whether the
 * node is up.
 */
public enum VolumeBinding {
  /** No node is bound. */
  UNBOUND,
  /** A task is assigned, but no container is known to have mounted the volume. */
  PROVISIONAL,
  /** The node has the data, but has not reported its stamp yet. */
  UNSTAMPED,
  /** The node has reported the stamp. */
  INTACT,
  /** The bound copy was deleted, and may have been created again. */
  MISSING,
  /** A node has reported a generation that the cluster state has lost. */
  OUTDATED;

  /** Returns the state of a volume's binding. */
  public static VolumeBinding of(Volume volume) {
    if (volume.node() == null) {
      return UNBOUND;
    } else if (volume.newer() != null) {
      return OUTDATED;
    } else if (volume.missing()) {
      return MISSING;
    } else if (volume.stamped()) {
      return INTACT;
    }
    return volume.provisional() ? PROVISIONAL : UNSTAMPED;
  }

  /**
   * Returns the other states that can follow within one {@linkplain Volume#generation generation}.
   * Only a new generation ends {@link #OUTDATED}, because the newer copy stays newer.
   */
  public Set<VolumeBinding> successors() {
    return switch (this) {
      case UNBOUND, OUTDATED -> Set.of();
      case PROVISIONAL -> Set.of(UNSTAMPED, INTACT, MISSING, OUTDATED);
      case UNSTAMPED -> Set.of(INTACT, MISSING, OUTDATED);
      case INTACT -> Set.of(MISSING, OUTDATED);
      case MISSING -> Set.of(INTACT, OUTDATED);
    };
  }
}
