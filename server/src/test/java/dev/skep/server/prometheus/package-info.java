/** Tests for {@link dev.skep.server.prometheus}. */
@NullMarked
package dev.skep.server.prometheus;

import org.jspecify.annotations.NullMarked;
