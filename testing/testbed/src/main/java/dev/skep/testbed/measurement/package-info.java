/**
 * Records the benchmark results of all modules in a form that is comparable across runs and
 * machines.
 *
 * <p>For every measurement, lower is better. Times are stored only as ratios to other work in the
 * same run.
 */
@NullMarked
package dev.skep.testbed.measurement;

import org.jspecify.annotations.NullMarked;
