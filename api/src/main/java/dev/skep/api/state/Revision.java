package dev.skep.api.state;

/**
 * A position in the cluster's history, equal to the number of transactions accepted so far.
 *
 * @param value the revision number, which is 0 for the empty cluster
 */
public record Revision(long value) implements Comparable<Revision> {
  /** The revision before the first commit. */
  public static final Revision ZERO = new Revision(0);

  /** Returns the next revision. */
  public Revision next() {
    return new Revision(value + 1);
  }

  @Override
  public int compareTo(Revision other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
