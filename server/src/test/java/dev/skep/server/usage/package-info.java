/** Tests for {@link dev.skep.server.usage}. */
@NullMarked
package dev.skep.server.usage;

import org.jspecify.annotations.NullMarked;
