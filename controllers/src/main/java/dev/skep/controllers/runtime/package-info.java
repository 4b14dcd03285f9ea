/**
 * Runs the controllers and commits their plans. The driver starts no threads: the server calls it
 * from a single thread with events and the current time, and the driver returns the time of its
 * next run.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>At most one transaction is in flight. It is bound to the leader's term, and all its plans
 *       are based on the same state.
 *   <li>A transaction with an unknown outcome is retried unchanged until the outcome is known.
 *   <li>Planning starts only after the first Raft log entry of the leader's term has been applied
 *       to the state.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.runtime;

import org.jspecify.annotations.NullMarked;
