/**
 * Enforces placement requirements after a task has been scheduled. The node must still satisfy the
 * task's constraints, provide its reserved resources, and start it within a deadline.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only active nodes are checked. Tasks on paused nodes are left alone, and {@link
 *       dev.skep.controllers.restart} handles nodes that are drained or down.
 *   <li>Tasks are always moved through an {@link dev.skep.controllers.eviction.Eviction}.
 *   <li>Tasks of global services and global jobs are evicted only for resource reservations, and
 *       the replacement waits until the node has capacity again. Their own controllers enforce
 *       their constraints.
 * </ul>
 *
 * <p>The rules follow Swarm's constraint enforcer (docs/internals/swarm-semantics.md#enforcement).
 * The start deadlines are specific to skep; Swarm leaves stuck tasks in place indefinitely.
 */
@NullMarked
package dev.skep.controllers.enforcement;

import org.jspecify.annotations.NullMarked;
