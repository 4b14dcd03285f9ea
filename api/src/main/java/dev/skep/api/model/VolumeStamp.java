package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;

/**
 * The record that an agent stores with a copy of a volume. It is deleted with the volume, so a
 * re-created volume has none. It also outlives a restore of the cluster state, so it can show that
 * the restored binding is outdated.
 *
 * @param volume the ID of the {@link Volume}
 * @param generation the latest {@link Volume#generation} that the node has received
 * @param hostname the hostname of the node that was bound in that generation
 * @param bound whether this copy was the bound one in that generation
 */
public record VolumeStamp(Id volume, long generation, String hostname, boolean bound) {
  private static final int MAX_HOSTNAME_LENGTH = 255;

  public VolumeStamp {
    hostname = Strings.storedLine(Immutable.string(hostname), MAX_HOSTNAME_LENGTH);
  }

  /** Returns whether this stamp is from a later generation of the same volume. */
  public boolean supersedes(VolumeStamp other) {
    return volume.equals(other.volume) && generation > other.generation;
  }

  /** Returns the stamp of a copy that is not the bound one of this generation. */
  public VolumeStamp asOutdated() {
    return new VolumeStamp(volume, generation, hostname, false);
  }

  /** Returns whether both stamps identify the bound copy of the same generation. */
  public boolean isSameInstance(VolumeStamp other) {
    return bound && other.bound && volume.equals(other.volume) && generation == other.generation;
  }
}
