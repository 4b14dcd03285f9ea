/** Tests for {@link dev.skep.agent.fencing}. */
@NullMarked
package dev.skep.agent.fencing;

import org.jspecify.annotations.NullMarked;
