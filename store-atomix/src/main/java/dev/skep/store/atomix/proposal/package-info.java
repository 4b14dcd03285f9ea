/**
 * The leader's proposal pipeline. It orders commands, batches or splits them into log entries of
 * bounded size, and enforces a deadline for each command. {@link
 * dev.skep.store.atomix.proposal.Proposer} is the entry point.
 *
 * <p>At most one entry is in flight at a time. Every proposal ends with a result, with a rejection
 * that had no effect, or with an error stating that the outcome is unknown. This package does not
 * depend on Atomix.
 */
@NullMarked
package dev.skep.store.atomix.proposal;

import org.jspecify.annotations.NullMarked;
