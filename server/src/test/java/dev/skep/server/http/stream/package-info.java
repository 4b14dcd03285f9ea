/** Tests for the event streams of the native API. */
@NullMarked
package dev.skep.server.http.stream;

import org.jspecify.annotations.NullMarked;
