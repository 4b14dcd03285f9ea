/** Tests of progress reporting and of waiting for convergence. */
@NullMarked
package dev.skep.cli.progress;

import org.jspecify.annotations.NullMarked;
