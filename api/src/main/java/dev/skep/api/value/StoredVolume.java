package dev.skep.api.value;

import java.util.Map;

/**
 * A volume as it was observed on a node's engine.
 *
 * @param name the volume's name
 * @param labels the volume's labels
 * @param options the options of the volume driver, which can contain passwords
 * @param local whether the volume's data is stored on the node
 * @param copy the ID of the copy that created the volume, or empty if it is not a copy
 * @param incomplete whether the volume is an incomplete copy, which no task can use
 * @param mountpoint the host directory that contains the data
 */
public record StoredVolume(
    String name,
    Map<String, String> labels,
    Map<String, String> options,
    boolean local,
    String copy,
    boolean incomplete,
    String mountpoint) {
  /**
   * Returns whether the volume has been neither replaced by a copy or by a volume with other
   * labels, nor marked as complete since an earlier observation. The files are not compared.
   */
  public boolean isUnchangedSince(StoredVolume earlier) {
    return copy.equals(earlier.copy)
        && labels.equals(earlier.labels)
        && incomplete == earlier.incomplete;
  }

  /** Returns whether the engine holds the files, as opposed to a server, device or host path. */
  public boolean isMovable() {
    return local && !options.containsKey("device");
  }

  /** Omits the options, which can contain passwords. */
  @Override
  public String toString() {
    return name
        + (copy.isEmpty() ? "" : (incomplete ? " (incomplete copy " : " (copy ") + copy + ")");
  }
}
