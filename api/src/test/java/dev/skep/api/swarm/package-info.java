/** Tests for the Swarm JSON codecs. */
@NullMarked
package dev.skep.api.swarm;

import org.jspecify.annotations.NullMarked;
