package dev.skep.api.state;

import dev.skep.api.model.Durability;

/**
 * A path in a container whose files are stored outside of the container.
 *
 * @param target the absolute path in the container, without repeated or trailing slashes
 * @param source the volume's name, which can have placeholders, or the host path; empty for an
 *     anonymous volume
 */
public record DataMount(String target, Storage storage, String source, Durability durability) {
  /** Where the files of a mount are stored. */
  public enum Storage {
    NAMED_VOLUME,
    /** A volume without a source, or a {@code VOLUME} of the image that nothing else covers. */
    ANONYMOUS_VOLUME,
    HOST_PATH
  }

  /** Returns whether the next task must get the files. */
  public boolean isKept() {
    return durability == Durability.KEPT;
  }
}
