/**
 * Output formatting for tables, times, sizes and ports, in the style of Docker Swarm.
 *
 * <p>Invariants: every formatter is a pure function of a daemon response and the current time.
 * Columns, widths and wording match the Docker CLI.
 */
@NullMarked
package dev.skep.cli.text;

import org.jspecify.annotations.NullMarked;
