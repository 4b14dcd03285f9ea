package dev.skep.api.model;

/**
 * The condition of a node that has a nearly full disk. It has no measurements, because each change
 * is a write to the Raft log.
 *
 * @param content what the disk holds; the first of several
 * @param inodes whether the disk is short of inodes instead of bytes
 * @param limitPercent the usage at which the node reports the condition
 */
public record DiskPressure(Content content, boolean inodes, int limitPercent) {
  /** The data that a node stores. Each kind can be on a different file system. */
  public enum Content {
    IMAGES("images"),
    /** The writable layers and logs of containers. */
    CONTAINERS("containers"),
    VOLUMES("volumes"),
    /** The data directory of skepd. */
    STATE("skep data");

    private final String displayName;

    Content(String displayName) {
      this.displayName = displayName;
    }

    /** Returns the name that messages use, such as {@code images}. */
    public String displayName() {
      return displayName;
    }
  }

  /** Returns the problem and its remedy for the node with the given name. */
  public String message(String node) {
    return ("the disk for %s has reached its limit of %d%% %s, so the node gets no task that can"
            + " run elsewhere; run 'skep describe node %s' to see what uses the disk, and check"
            + " the bind mounts and other files on the host, which it does not list")
        .formatted(content.displayName(), limitPercent, inodes ? "of inodes" : "of space", node);
  }
}
