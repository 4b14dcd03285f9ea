/**
 * The task controllers, which assign each task to a node and replace it when it can no longer run
 * there. {@code SchedulerController} assigns tasks with the rules in {@link
 * dev.skep.controllers.placement}.
 *
 * <h2>RestartController</h2>
 *
 * <p>The restart controller, which replaces a task that has terminated or whose node is down,
 * according to the restart policy. The rules and timeouts follow Docker Swarm
 * (docs/internals/swarm-semantics.md#restarts).
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A task has at most one replacement, whose ID is derived from the task's ID.
 *   <li>The replacement is created immediately with the desired state {@code ready}, so that it is
 *       scheduled and prepared while it waits. It is allowed to start after the restart delay has
 *       elapsed and the previous task has stopped. {@link dev.skep.controllers.disruption.StopTime}
 *       limits the wait for the previous task.
 *   <li>If the previous task's node is down, the replacement can start immediately.
 *   <li>A task of a global service is replaced only if it terminated on its own on an eligible
 *       node. {@code GlobalServiceController} handles all other cases.
 *   <li>A job task that completed is not replaced.
 *   <li>All timing is based on timestamps in the cluster state, so a new leader continues where the
 *       previous one stopped.
 * </ul>
 *
 * <h2>EvictionController and StartDeadlineController</h2>
 *
 * <p>Enforces placement requirements after a task has been scheduled. The node must still satisfy
 * the task's constraints, provide its reserved resources, and start it within a deadline.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only active nodes are checked. Tasks on paused nodes are left alone.
 *   <li>The tasks of a drained node are evicted as docs/internals/stops.md describes.
 *   <li>If the constraints of a service change, its rolling update moves the tasks.
 *   <li>A task that stops now or at a deadline has a {@link
 *       dev.skep.controllers.task.TimedEviction}. The following rules apply to an {@link
 *       dev.skep.controllers.task.Eviction}.
 *   <li>Tasks of global services and global jobs are evicted only for resource reservations, and
 *       the replacement waits until the node has capacity again. Their own controllers enforce
 *       their constraints.
 * </ul>
 *
 * <p>The rules follow Swarm's constraint enforcer (docs/internals/swarm-semantics.md#enforcement).
 * The start deadlines are specific to skep; Swarm leaves stuck tasks in place indefinitely.
 *
 * <h2>Eviction</h2>
 *
 * <p>Implements evictions. An eviction moves a task off a node where it could otherwise keep
 * running. All controllers use this mechanism, whether the move is required ({@code
 * EvictionController}) or only improves placement.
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
 *   <li>Evictions of running tasks follow the parallelism and delay of the update policy.
 *   <li>Unless its node is drained, an evicted task ends in the {@code rejected} state with the
 *       eviction reason as its error. Until it has stopped, the reason is stored as its wait
 *       reason.
 * </ul>
 *
 * <p>An eviction is fully recorded in the cluster state as the replacement task, the desired state
 * and the reason, so a new leader can resume it.
 */
@NullMarked
package dev.skep.controllers.task;

import org.jspecify.annotations.NullMarked;
