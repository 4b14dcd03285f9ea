/** Tests for {@link dev.skep.api.compose}. */
@NullMarked
package dev.skep.api.compose;

import org.jspecify.annotations.NullMarked;
