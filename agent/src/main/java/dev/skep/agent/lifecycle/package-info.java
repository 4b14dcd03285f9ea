/** Runs the hooks, health checks, and readiness checks of a task's container. */
@NullMarked
package dev.skep.agent.lifecycle;

import org.jspecify.annotations.NullMarked;
