/**
 * The CLI commands. Each command only parses its options, calls the daemon and prints the result.
 *
 * <p>Invariants: results go to standard output and everything else to standard error. A failing
 * command throws a {@link dev.skep.cli.command.base.CliException} or propagates a {@link
 * dev.skep.cli.client.DaemonException}, and only {@link dev.skep.cli.command.base.ErrorHandler}
 * converts these into a message and an exit code. Commands access the environment, clock, working
 * directory and streams only through {@link dev.skep.cli.command.base.Invocation}.
 */
@NullMarked
package dev.skep.cli.command;

import org.jspecify.annotations.NullMarked;
