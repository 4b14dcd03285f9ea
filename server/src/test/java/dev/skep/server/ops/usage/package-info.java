/** Tests for {@link dev.skep.server.ops.usage}. */
@NullMarked
package dev.skep.server.ops.usage;

import org.jspecify.annotations.NullMarked;
