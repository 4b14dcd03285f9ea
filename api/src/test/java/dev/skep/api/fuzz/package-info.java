/** Runs the fuzz tests of all modules with Jazzer. */
@NullMarked
package dev.skep.api.fuzz;

import org.jspecify.annotations.NullMarked;
