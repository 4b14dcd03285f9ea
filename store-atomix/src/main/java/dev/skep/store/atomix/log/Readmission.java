package dev.skep.store.atomix.log;

/**
 * The leader's decision on readmitting a member that has lost its files. The remaining members must
 * first commit a configuration without that member, so that its earlier acknowledgments no longer
 * count. It can then join as a new member.
 */
public enum Readmission {
  /**
   * The current configuration is not committed and could still be replaced by one in which the
   * member is a voter.
   */
  RETRY_LATER,
  /** The member must first be removed from the configuration. */
  AFTER_REMOVAL,
  /** The cluster does not rely on the member's data, so the member can join immediately. */
  IMMEDIATE;

  /**
   * Returns the leader's decision. The leader must have just committed an entry, which proves that
   * no newer leader exists.
   *
   * @param committed whether the current configuration is committed
   * @param isVoter whether the requesting member is a voter in that configuration
   */
  public static Readmission of(boolean committed, boolean isVoter) {
    if (!committed) {
      return RETRY_LATER;
    }
    return isVoter ? AFTER_REMOVAL : IMMEDIATE;
  }
}
