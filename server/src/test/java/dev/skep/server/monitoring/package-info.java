/** Tests for {@link dev.skep.server.monitoring}. */
@NullMarked
package dev.skep.server.monitoring;

import org.jspecify.annotations.NullMarked;
