/**
 * Runs tasks as Docker Engine containers. Requests and responses are docker-java's commands and
 * model, and only {@link dev.skep.agent.docker.DockerEngine} executes them.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only containers that have this node's label and Swarm's task labels are modified.
 *   <li>Every setting in a task spec is either passed to the engine or causes the task to be
 *       rejected with a message that names the setting.
 *   <li>Secrets and configs are files on a tmpfs. They are mounted read-only and removed when the
 *       task terminates.
 * </ul>
 */
@NullMarked
package dev.skep.agent.docker;

import org.jspecify.annotations.NullMarked;
