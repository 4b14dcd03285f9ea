/**
 * What benchmarks of all modules find, in a form that can be compared with another day's and
 * another machine's.
 *
 * <p>What always holds: less is better, and a time is kept only as a ratio to other work of the
 * same run.
 */
@NullMarked
package dev.skep.testbed.figures;

import org.jspecify.annotations.NullMarked;
