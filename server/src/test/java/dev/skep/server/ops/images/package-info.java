/** Tests for resolving image tags to digests. */
@NullMarked
package dev.skep.server.ops.images;

import org.jspecify.annotations.NullMarked;
