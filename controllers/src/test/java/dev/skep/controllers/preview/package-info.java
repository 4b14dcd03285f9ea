/** Tests for the prediction of a request's effect on tasks. */
@NullMarked
package dev.skep.controllers.preview;

import org.jspecify.annotations.NullMarked;
