/** Tests for the agent's Docker runtime. */
@NullMarked
package dev.skep.agent.docker;

import org.jspecify.annotations.NullMarked;
