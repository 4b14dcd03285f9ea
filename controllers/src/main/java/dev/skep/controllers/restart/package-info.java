/**
 * The restart controller, which replaces a task that has terminated or whose node is down or
 * drained, according to the restart policy. The rules and timeouts follow Docker Swarm
 * (docs/internals/swarm-semantics.md#restarts).
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A task has at most one replacement, whose ID is derived from the task's ID.
 *   <li>The replacement is created immediately with the desired state {@code ready}, so that it is
 *       scheduled and prepared while it waits. It is allowed to start after the restart delay has
 *       elapsed and the previous task has stopped. It waits at most one minute for the previous
 *       task.
 *   <li>If the previous task's node is down, the replacement can start immediately.
 *   <li>A task of a global service is replaced only if it terminated on its own on an eligible
 *       node. {@link dev.skep.controllers.global} handles all other cases.
 *   <li>A job task that completed is not replaced.
 *   <li>All timing is based on timestamps in the cluster state, so a new leader continues where the
 *       previous one stopped.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.restart;

import org.jspecify.annotations.NullMarked;
