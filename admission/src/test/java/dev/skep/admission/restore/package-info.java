/** Tests for the admission of node joins, role changes and removals. */
@NullMarked
package dev.skep.admission.restore;

import org.jspecify.annotations.NullMarked;
