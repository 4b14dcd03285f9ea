/** Tests for applying, pruning, rolling back and removing stacks. */
@NullMarked
package dev.skep.admission.stack;

import org.jspecify.annotations.NullMarked;
