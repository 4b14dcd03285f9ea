package dev.skep.store.atomix.log;

import java.util.Optional;

/**
 * A member's persistent Raft state other than its log, and the voting rules that follow from it.
 * Without {@link #acknowledged} and {@link #lost}, a log that has lost entries would be
 * indistinguishable from a short log, and the member could help elect a leader that is missing
 * acknowledged entries.
 *
 * <p>This record has no side effects, so the disk failure simulation can use the same rules. {@link
 * HardStateStore} persists it.
 *
 * @param node the ID of the node that owns this state
 * @param term the term of the last vote, or the term in which this member was admitted if it has
 *     not voted since
 * @param votedFor the candidate that received this member's vote in that term
 * @param snapshotIndex the last index included in an installed snapshot, or zero if none was
 *     installed
 * @param snapshotLeaderTerm the term of the leader that sent that snapshot
 * @param acknowledged the last acknowledged log position
 * @param lost the last acknowledged position that is missing from the local log, or {@link
 *     LogPosition#NONE} if nothing is missing
 */
public record HardState(
    String node,
    long term,
    Optional<String> votedFor,
    long snapshotIndex,
    long snapshotLeaderTerm,
    LogPosition acknowledged,
    LogPosition lost) {

  /** Returns the hard state of a member that has neither voted nor acknowledged any entries. */
  public static HardState initial(String node) {
    return new HardState(node, 0, Optional.empty(), 0, 0, LogPosition.NONE, LogPosition.NONE);
  }

  /**
   * Returns whether this member can vote for the candidate in the given term. A member may vote for
   * only one candidate per term.
   */
  public boolean canVoteFor(long newTerm, String candidate) {
    return newTerm > term
        || (newTerm == term && (votedFor.isEmpty() || votedFor.get().equals(candidate)));
  }

  /** Returns whether a log that ends at the given position covers the last installed snapshot. */
  public boolean coversSnapshot(LogPosition end) {
    return end.index() >= snapshotIndex && end.term() >= snapshotLeaderTerm;
  }

  /**
   * Returns whether a candidate has all entries that this member acknowledged but that are not in
   * its local log. Raft's own check compares only the two logs, so a member with an empty log would
   * vote for any candidate.
   *
   * @param candidate the end of the candidate's log
   * @param localLogIsEmpty whether this member's log has no entries
   */
  public boolean isCandidateUpToDate(LogPosition candidate, boolean localLogIsEmpty) {
    return (!localLogIsEmpty || coversSnapshot(candidate)) && candidate.isAtLeast(lost);
  }

  /**
   * Returns whether a member whose log ends at the given position has every entry that it ever
   * acknowledged, and may therefore become the leader.
   */
  public boolean canBecomeLeader(LogPosition end) {
    return end.isAtLeast(lost);
  }

  /**
   * Returns whether any acknowledged entries are missing from a log that ends at the given
   * position.
   */
  public boolean isMissingEntries(LogPosition end) {
    return !end.isAtLeast(acknowledged);
  }

  /**
   * Returns the state after the leader of the given term has readmitted this member. The member
   * then rejects leaders of earlier terms.
   */
  public HardState withAdmission(long leaderTerm) {
    return leaderTerm > term
        ? new HardState(
            node,
            leaderTerm,
            Optional.empty(),
            snapshotIndex,
            snapshotLeaderTerm,
            acknowledged,
            lost)
        : this;
  }

  /** Returns the state after voting for a candidate. */
  public HardState withVote(long newTerm, String candidate) {
    if (!canVoteFor(newTerm, candidate)) {
      throw new IllegalStateException(
          "cannot vote twice in term "
              + newTerm
              + ": requested a vote for "
              + candidate
              + ", but already voted for "
              + votedFor);
    }
    return new HardState(
        node,
        newTerm,
        Optional.of(candidate),
        snapshotIndex,
        snapshotLeaderTerm,
        acknowledged,
        lost);
  }

  /** Returns the state after installing a snapshot. */
  public HardState withInstalledSnapshot(long index, long leaderTerm) {
    return index > snapshotIndex
        ? new HardState(node, term, votedFor, index, leaderTerm, acknowledged, lost)
        : this;
  }

  /**
   * Returns the state after the log has been written up to the given position. Lost entries count
   * as recovered once the log reaches their position again.
   */
  public HardState withAcknowledged(LogPosition end) {
    return withLog(end, end.isAtLeast(lost) ? LogPosition.NONE : lost);
  }

  /**
   * Returns the state after detecting that the log ends before the last acknowledged position.
   * Until the missing entries are recovered, this member must not become the leader and votes only
   * for candidates that have them.
   */
  public HardState withDataLoss(LogPosition end) {
    return withLog(end, acknowledged.isAtLeast(lost) ? acknowledged : lost);
  }

  /**
   * Returns the state after permanently discarding the lost entries. The current log becomes
   * authoritative.
   */
  public HardState withLossAccepted(LogPosition end) {
    return new HardState(node, term, votedFor, 0, 0, end, LogPosition.NONE);
  }

  private HardState withLog(LogPosition newAcknowledged, LogPosition newLost) {
    return new HardState(
        node, term, votedFor, snapshotIndex, snapshotLeaderTerm, newAcknowledged, newLost);
  }
}
