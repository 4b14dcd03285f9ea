/** Tests for {@link dev.skep.api.codec}. */
@NullMarked
package dev.skep.api.codec;

import org.jspecify.annotations.NullMarked;
