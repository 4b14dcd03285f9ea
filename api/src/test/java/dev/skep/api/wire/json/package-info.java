/** Tests for {@link dev.skep.api.wire.json}. */
@NullMarked
package dev.skep.api.wire.json;

import org.jspecify.annotations.NullMarked;
