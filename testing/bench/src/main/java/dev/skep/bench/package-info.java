/**
 * Benchmarks that each run as a separate process. They print the median of several runs after a
 * warm-up. Because machine speed varies, they also print ratios to a baseline measured in the same
 * run.
 */
@NullMarked
package dev.skep.bench;

import org.jspecify.annotations.NullMarked;
