/**
 * The store interface, which provides a single history of commits that all managers agree on.
 *
 * <p>Transactions are atomic, acknowledged commits are never lost, and commits are observed in
 * order. The in-memory and the replicated implementation pass the same contract test.
 */
@NullMarked
package dev.skep.api.store;

import org.jspecify.annotations.NullMarked;
