/**
 * The controller for jobs, which are services whose tasks run to completion. A replicated job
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
 *   <li>{@link dev.skep.controllers.restart} replaces failed tasks according to the restart policy.
 *       If the policy allows no further attempts, the slot is abandoned and not refilled. This
 *       prevents a failing job from retrying forever. The job reports its abandoned slots.
 *   <li>A completion counts only if it is reported while the task is still desired. A task that
 *       completes on a node that was marked down is run again.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.job;

import org.jspecify.annotations.NullMarked;
