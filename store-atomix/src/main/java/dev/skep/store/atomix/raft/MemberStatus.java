package dev.skep.store.atomix.raft;

/**
 * The status of a Raft member.
 *
 * @param id the member's node ID
 * @param voter whether the member counts toward the quorum; false for a new member until it has
 *     caught up
 * @param leader whether the member is the leader
 * @param reachability whether the leader can replicate to the member, as observed by the local
 *     member
 */
public record MemberStatus(
    String id, boolean voter, boolean leader, PeerReachability reachability) {}
