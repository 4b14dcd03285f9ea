/**
 * The controller for global services, which run one task on each node that satisfies the service's
 * constraints and is neither drained nor down.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The slot of a global task is its node, so the task is never moved.
 *   <li>If a node is drained, goes down or no longer satisfies the constraints, its tasks are shut
 *       down. It gets a new task when it becomes eligible again.
 *   <li>A paused node keeps its running tasks but gets no new ones.
 *   <li>The tasks of a node that left the cluster are removed.
 * </ul>
 *
 * <p>{@link dev.skep.controllers.restart} replaces tasks that terminate on an eligible node, and
 * {@link dev.skep.controllers.rollingupdate} handles spec changes. The scheduler decides whether a
 * node has enough resources; until it does, the task stays pending.
 */
@NullMarked
package dev.skep.controllers.global;

import org.jspecify.annotations.NullMarked;
