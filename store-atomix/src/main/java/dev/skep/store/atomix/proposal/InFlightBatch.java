package dev.skep.store.atomix.proposal;

import java.util.Deque;
import java.util.List;

/**
 * A batch of proposals that is being replicated as one log entry, or a large command that is being
 * replicated in fragments.
 *
 * @param proposals the proposals in this batch
 * @param entries the encoded entries that remain to be sent, in order
 */
record InFlightBatch(List<PendingProposal> proposals, Deque<byte[]> entries) {
  /** Completes each proposal with its result. */
  void complete(ProposalResult proposed) {
    List<byte[]> results = BatchResults.decode(proposed.result());
    int next = 0;
    for (PendingProposal pending : proposals) {
      byte[] result =
          pending.proposal() instanceof Proposal.Command ? results.get(next++) : new byte[0];
      pending.result().complete(new ProposalResult(proposed.index(), result));
    }
  }

  /** Fails the proposals whose deadlines have passed. Replication of the entry continues. */
  void failExpired(long nowNanos, ProposalException cause) {
    proposals.stream()
        .filter(pending -> pending.isExpired(nowNanos))
        .forEach(pending -> pending.fail(cause));
  }

  void fail(ProposalException cause) {
    proposals.forEach(pending -> pending.fail(cause));
  }
}
