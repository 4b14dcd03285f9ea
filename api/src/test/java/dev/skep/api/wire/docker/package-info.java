/** Tests for the Swarm JSON codecs. */
@NullMarked
package dev.skep.api.wire.docker;

import org.jspecify.annotations.NullMarked;
