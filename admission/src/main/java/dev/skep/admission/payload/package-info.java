/**
 * Admission rules for secrets and configs. Both are handled identically, except for their names and
 * size limits.
 */
@NullMarked
package dev.skep.admission.payload;

import org.jspecify.annotations.NullMarked;
