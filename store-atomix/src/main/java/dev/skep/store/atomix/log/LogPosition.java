package dev.skep.store.atomix.log;

import java.util.Comparator;

/**
 * The end of a Raft log, ordered by the term of the last entry and then by its index. A manager may
 * vote only for a candidate whose log is at least as up to date as its own.
 *
 * @param term the term of the last entry, or zero if the log is empty
 * @param index the index of the last entry, or zero if the log is empty
 */
public record LogPosition(long term, long index) implements Comparable<LogPosition> {
  /** The end of an empty log. */
  public static final LogPosition NONE = new LogPosition(0, 0);

  private static final Comparator<LogPosition> ORDER =
      Comparator.comparingLong(LogPosition::term).thenComparingLong(LogPosition::index);

  @Override
  public int compareTo(LogPosition other) {
    return ORDER.compare(this, other);
  }

  /**
   * Returns whether a log that ends at this position is at least as up to date as one that ends at
   * {@code other}.
   */
  public boolean isAtLeast(LogPosition other) {
    return compareTo(other) >= 0;
  }
}
