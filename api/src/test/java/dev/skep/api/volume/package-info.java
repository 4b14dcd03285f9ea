/** Tests of the model of a volume. */
@NullMarked
package dev.skep.api.volume;

import org.jspecify.annotations.NullMarked;
