/**
 * The service controllers, which decide how many tasks a service has. There is one for each service
 * mode.
 *
 * <h2>ReplicatedServiceController</h2>
 *
 * <p>The controller for replicated services, which have one slot per replica and one desired task
 * per slot.
 *
 * <p>A new task takes the lowest free slot. When scaling down, the controller first removes slots
 * whose tasks are not running or are on the nodes with the most replicas. It never touches tasks in
 * the remaining slots: {@code RestartController} replaces tasks that terminated or lost their node,
 * and {@link dev.skep.controllers.rollingupdate} handles spec changes.
 *
 * <h2>GlobalServiceController</h2>
 *
 * <p>The controller for global services, which run one task on each node that satisfies the
 * service's constraints and is neither drained nor down.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The slot of a global task is its node, so the task is never moved.
 *   <li>If a node is drained or no longer satisfies the constraints, its tasks are shut down. It
 *       gets a new task when it becomes eligible again.
 *   <li>A node that is down keeps its tasks if one of them was running, until they are orphaned.
 *       They are neither counted nor updated until the node returns.
 *   <li>A paused node keeps its running tasks but gets no new ones.
 *   <li>The tasks of a node that left the cluster are removed.
 * </ul>
 *
 * <p>{@code RestartController} replaces tasks that terminate on an eligible node, and {@link
 * dev.skep.controllers.rollingupdate} handles spec changes. The scheduler decides whether a node
 * has enough resources; until it does, the task stays pending.
 *
 * <h2>JobController</h2>
 *
 * <p>The controller for jobs, which are services whose tasks run to completion. A replicated job
 * requires a total number of completions and limits how many tasks run concurrently. A global job
 * requires one completion on each eligible node, including nodes that join later.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A job run consists of all tasks with an equivalent task template. A change that requires
 *       new tasks, or a forced update, starts a new run; a label change does not.
 *   <li>The tasks of an earlier run are removed. A task of the new run does not start in a slot
 *       until the earlier task has stopped.
 *   <li>Each slot contributes one completion to a run, and the completed task is kept until the run
 *       is superseded.
 *   <li>{@code RestartController} replaces failed tasks according to the restart policy. If the
 *       policy allows no further attempts, the slot is abandoned and not refilled. This prevents a
 *       failing job from retrying forever. The job reports its abandoned slots.
 *   <li>A completion counts only if it is reported while the task is still desired. A task that
 *       completes on a node that was marked down is run again.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.service;

import org.jspecify.annotations.NullMarked;
