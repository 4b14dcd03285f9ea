/**
 * The task state machine: a pure function from a task's desired state, last reported status and
 * observed container to the next action.
 *
 * <p>This package does not use threads, clocks or the engine. {@link
 * dev.skep.agent.task.TaskStateMachine} is total: it returns an action for every input, and
 * repeatedly executing its actions ends in {@link dev.skep.agent.task.TaskAction.Idle}. Task
 * states, their order and their messages match Swarm's (docs/internals/swarm-semantics.md#tasks).
 */
@NullMarked
package dev.skep.agent.task;

import org.jspecify.annotations.NullMarked;
