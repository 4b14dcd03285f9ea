package dev.skep.store.atomix.proposal;

/**
 * The result of a command that has been committed and applied on this member.
 *
 * @param index the index of the command's log entry
 * @param result the value returned by the state machine, or an empty array for a barrier
 */
public record ProposalResult(long index, byte[] result) {}
