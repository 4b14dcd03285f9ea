/**
 * The node agent, which reconciles a node's containers with its assigned tasks. {@link
 * dev.skep.agent.Agent} receives the assignments, observes the containers and acts until the two
 * match. It queues the resulting status reports in the {@link dev.skep.agent.StatusOutbox}.
 *
 * <p>{@code Agent} is the interface to the manager session. {@code TaskReconcilers} tracks all
 * tasks and wakes the {@code TaskReconciler} of each task that may need attention. The reconciler
 * observes the container, gets the next action from {@link dev.skep.agent.task.TaskStateMachine}
 * and passes it to {@code TaskExecutor}. {@code NetworkReconciler} reconciles the node's networks,
 * which must exist before containers are created.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The agent has no database. Containers are labeled, so the agent finds and adopts them after
 *       a crash, and the {@link dev.skep.agent.AssignmentCache} file can safely be lost.
 *   <li>At most one thread works on a task at a time.
 *   <li>Every action that an event triggers would also be triggered by the next periodic resync.
 *   <li>Losing the connection to the managers or the engine does not stop running containers.
 *   <li>Secret and config data is stored only in memory and on a tmpfs.
 * </ul>
 */
@NullMarked
package dev.skep.agent;

import org.jspecify.annotations.NullMarked;
