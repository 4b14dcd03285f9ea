/** Tests for the event streams of the native API. */
@NullMarked
package dev.skep.server.ops.watch;

import org.jspecify.annotations.NullMarked;
