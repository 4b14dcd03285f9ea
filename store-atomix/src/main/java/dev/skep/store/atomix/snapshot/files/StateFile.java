package dev.skep.store.atomix.snapshot.files;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes a state file on disk, which is either a full snapshot or a delta.
 *
 * @param previousIndex the log index that precedes a delta's first entry, or {@link #FULL_SNAPSHOT}
 *     for a full snapshot
 * @param index the index of the last log entry that the file covers
 * @param bytes the file size in bytes
 */
public record StateFile(long previousIndex, long index, long bytes) {
  /** The value of {@link #previousIndex} that marks a full snapshot. */
  public static final long FULL_SNAPSHOT = -1;

  private static final Pattern NAME_PATTERN =
      Pattern.compile("(?:snapshot|delta-(\\d+))-(\\d+)\\.skep");

  /** Returns whether this file is a full snapshot rather than a delta. */
  public boolean isFullSnapshot() {
    return previousIndex == FULL_SNAPSHOT;
  }

  String name() {
    return isFullSnapshot()
        ? "snapshot-" + index + ".skep"
        : "delta-" + previousIndex + "-" + index + ".skep";
  }

  static Optional<StateFile> fromFileName(String name, long bytes) {
    Matcher matcher = NAME_PATTERN.matcher(name);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    long previousIndex =
        matcher.group(1) == null ? FULL_SNAPSHOT : Long.parseLong(matcher.group(1));
    return Optional.of(new StateFile(previousIndex, Long.parseLong(matcher.group(2)), bytes));
  }
}
