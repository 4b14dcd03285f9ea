/** Tests for the garbage collection controllers. */
@NullMarked
package dev.skep.controllers.gc;

import org.jspecify.annotations.NullMarked;
