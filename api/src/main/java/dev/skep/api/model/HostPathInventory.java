package dev.skep.api.model;

import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * A node's findings for the sources of writable bind mounts. They can be some seconds old, or much
 * older if the node is down.
 *
 * @param paths the findings by path. A path that has files stays listed after its last service has
 *     been removed.
 */
public record HostPathInventory(Map<String, Finding> paths) {
  /** Maximum number of paths, because every change is written to the Raft log. */
  public static final int MAX_PATHS = 256;

  /** Maximum length of a path, which limits the size of a node together with its number. */
  public static final int MAX_PATH_LENGTH = 512;

  public HostPathInventory {
    paths =
        Immutable.map(paths).entrySet().stream()
            .filter(entry -> entry.getKey().length() <= MAX_PATH_LENGTH)
            .sorted(Map.Entry.comparingByKey())
            .limit(MAX_PATHS)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    paths = Immutable.map(paths);
  }

  /** The kinds of things that a path can refer to. */
  public enum Content {
    /** The node could not inspect the path. */
    UNKNOWN,
    MISSING,
    /** An empty directory on a local file system, which includes tmpfs. */
    EMPTY,
    /** A regular file, or a directory with files, on a local file system. */
    FILES,
    /** A path on a network or cluster file system. */
    NETWORK,
    /** A socket, pipe or device, a directory with only those, or part of a pseudo file system. */
    SPECIAL;

    /** Returns whether a task does not need to return to the node for this content. */
    public boolean isShared() {
      return this == NETWORK || this == SPECIAL;
    }
  }

  /**
   * The content of one path.
   *
   * @param digest identifies the names and contents of the files. It is empty if they are too large
   *     to compare or have changed since the first inspection, so writes do not change the finding.
   */
  public record Finding(Content content, String digest) {
    private static final int MAX_DIGEST_LENGTH = 16;

    public Finding {
      content = Objects.requireNonNullElse(content, Content.UNKNOWN);
      digest = Strings.storedLine(Immutable.string(digest), MAX_DIGEST_LENGTH);
    }

    /** Returns a finding without a digest. */
    public static Finding of(Content content) {
      return new Finding(content, "");
    }
  }
}
