/** Tests for {@link dev.skep.api.wire.compose}. */
@NullMarked
package dev.skep.api.wire.compose;

import org.jspecify.annotations.NullMarked;
