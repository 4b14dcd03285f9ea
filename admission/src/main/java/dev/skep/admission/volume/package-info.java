/** Moves, releases and removes the named local volumes of nodes. */
@NullMarked
package dev.skep.admission.volume;

import org.jspecify.annotations.NullMarked;
