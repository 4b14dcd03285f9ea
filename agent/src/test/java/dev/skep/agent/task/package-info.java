/** Tests for {@link dev.skep.agent.task}. */
@NullMarked
package dev.skep.agent.task;

import org.jspecify.annotations.NullMarked;
