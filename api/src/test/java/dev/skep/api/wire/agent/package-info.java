/** Tests for {@link dev.skep.api.wire.agent}. */
@NullMarked
package dev.skep.api.wire.agent;

import org.jspecify.annotations.NullMarked;
