/** Tests for {@link dev.skep.agent.usage}. */
@NullMarked
package dev.skep.agent.usage;

import org.jspecify.annotations.NullMarked;
