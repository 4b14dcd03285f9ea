/** Tests for {@link dev.skep.api.wire.codec}. */
@NullMarked
package dev.skep.api.wire.codec;

import org.jspecify.annotations.NullMarked;
