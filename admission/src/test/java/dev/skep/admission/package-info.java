/**
 * Tests for admission. Each transaction is applied to the state that it was built from, and the
 * tests assert on the resulting state.
 */
@NullMarked
package dev.skep.admission;

import org.jspecify.annotations.NullMarked;
