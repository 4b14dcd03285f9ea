/** Tests for {@link dev.skep.api.state}, and fixtures that the tests of other modules share. */
@NullMarked
package dev.skep.api.state;

import org.jspecify.annotations.NullMarked;
