package dev.skep.store.atomix.proposal;

import java.util.concurrent.CompletableFuture;

/**
 * A proposal that has not completed yet.
 *
 * @param deadlineNanos the time at which the proposal expires, according to the proposer's clock
 */
record PendingProposal(
    Proposal proposal, CompletableFuture<ProposalResult> result, long deadlineNanos) {
  int bytes() {
    return proposal instanceof Proposal.Command command ? command.bytes().length : 0;
  }

  boolean isExpired(long nowNanos) {
    return nowNanos - deadlineNanos >= 0;
  }

  void fail(ProposalException cause) {
    result.completeExceptionally(cause);
  }
}
