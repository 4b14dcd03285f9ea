package dev.skep.store.atomix.simulation;

/**
 * A cluster configuration, stored as bit sets with one bit per manager.
 *
 * @param voters the voting members
 * @param learners the members that receive the log but do not vote
 */
record Members(int voters, int learners) {
  static final Members NONE = new Members(0, 0);

  static Members all(int count) {
    return new Members((1 << count) - 1, 0);
  }

  boolean isVoter(int id) {
    return (voters & 1 << id) != 0;
  }

  boolean contains(int id) {
    return ((voters | learners) & 1 << id) != 0;
  }

  Members without(int id) {
    return new Members(voters & ~(1 << id), learners & ~(1 << id));
  }

  Members withLearner(int id) {
    return new Members(voters, learners | 1 << id);
  }

  Members withVoter(int id) {
    return new Members(voters | 1 << id, learners & ~(1 << id));
  }

  /** Returns whether the given bit set contains a majority of the voters. */
  boolean isMajority(int ids) {
    return 2 * Integer.bitCount(ids & voters) > Integer.bitCount(voters);
  }

  @Override
  public String toString() {
    return "{" + Integer.toBinaryString(voters) + "+" + Integer.toBinaryString(learners) + "}";
  }
}
