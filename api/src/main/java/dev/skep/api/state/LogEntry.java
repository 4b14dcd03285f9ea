package dev.skep.api.state;

import java.time.Instant;

/**
 * The payload of a Raft log entry: a transaction and the time at which the leader proposed it.
 *
 * @param transaction the transaction to apply
 * @param proposedAt the time on the leader's clock; the commit time is the later of this time and
 *     the previous commit time
 */
public record LogEntry(Transaction transaction, Instant proposedAt) {}
