/**
 * Implements evictions. An eviction moves a task off a node where it could otherwise keep running.
 * All controllers use this mechanism, whether the move is required ({@link
 * dev.skep.controllers.enforcement}) or only improves placement.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>An eviction replaces the task in its slot, subject to the restart policy.
 *   <li>It changes where a task runs, but never what it runs. A slot that has not been updated yet
 *       keeps its revision.
 *   <li>It follows the service's update order. With {@code start-first}, the replacement runs
 *       before the evicted task is stopped; otherwise the evicted task is stopped first. A slot
 *       therefore never has more running tasks than during an update.
 *   <li>Repeated evictions from a slot are delayed with exponential backoff.
 *   <li>The number of concurrent evictions per service is limited.
 *   <li>After a required eviction, the task ends in the {@code rejected} state with the eviction
 *       reason as its error. Until it has stopped, the reason is stored as its wait reason.
 * </ul>
 *
 * <p>An eviction is fully recorded in the cluster state as the replacement task, the desired state
 * and the reason, so a new leader can resume it.
 */
@NullMarked
package dev.skep.controllers.eviction;

import org.jspecify.annotations.NullMarked;
