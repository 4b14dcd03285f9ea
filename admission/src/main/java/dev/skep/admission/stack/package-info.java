/**
 * Admission rules for stacks: applying their files, rolling back to an earlier revision, and
 * removal.
 */
@NullMarked
package dev.skep.admission.stack;

import org.jspecify.annotations.NullMarked;
