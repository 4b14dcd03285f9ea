package dev.skep.store.atomix.simulation;

/**
 * An entry in a simulated Raft log.
 *
 * @param term the term of the leader that created the entry; zero for zeroed space, negative for an
 *     unreadable entry
 * @param previousTerm the term of the preceding entry, used to verify that the log is a single
 *     consistent history
 * @param value the value that a client wrote, or zero for none
 * @param members the configuration that takes effect at this entry, or {@link Members#NONE} if this
 *     is not a configuration entry
 */
record Entry(long term, long previousTerm, long value, Members members) {
  static final Entry ZEROS = new Entry(0, 0, 0, Members.NONE);
  static final Entry TORN = new Entry(-1, 0, 0, Members.NONE);

  boolean readable() {
    return term > 0;
  }

  boolean isConfiguration() {
    return !members.equals(Members.NONE);
  }

  @Override
  public String toString() {
    return term + (value > 0 ? ":" + value : "") + (isConfiguration() ? members : "");
  }
}
