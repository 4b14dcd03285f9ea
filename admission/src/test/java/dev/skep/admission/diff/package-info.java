/** Tests for the field-level diffs that are shown to users. */
@NullMarked
package dev.skep.admission.diff;

import org.jspecify.annotations.NullMarked;
