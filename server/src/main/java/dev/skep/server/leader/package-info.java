/**
 * The background tasks, which perform I/O and run only on the leader. {@link
 * dev.skep.server.leader.StandardLeaderTasks} lists them, and {@code runtime} runs them.
 */
@NullMarked
package dev.skep.server.leader;

import org.jspecify.annotations.NullMarked;
