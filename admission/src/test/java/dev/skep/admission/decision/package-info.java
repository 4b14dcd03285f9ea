/** Tests for the code that all admission operations share. */
@NullMarked
package dev.skep.admission.decision;

import org.jspecify.annotations.NullMarked;
