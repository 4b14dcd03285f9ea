/**
 * The {@code skep} command-line client. {@link dev.skep.cli.Skep} is the entry point. The
 * subpackages contain the commands ({@code command}), the daemon client ({@code client}), progress
 * reporting ({@code progress}), output formatting ({@code text}) and Go templates ({@code
 * template}).
 *
 * <p>Invariant: no class in this module depends on data binding or on server classes, so that a
 * command starts in about 100 ms.
 */
@NullMarked
package dev.skep.cli;

import org.jspecify.annotations.NullMarked;
