/** Tests for {@link dev.skep.api.session}. */
@NullMarked
package dev.skep.api.session;

import org.jspecify.annotations.NullMarked;
