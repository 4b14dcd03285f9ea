/** The {@code skep context} commands, which never connect to a daemon. */
@NullMarked
package dev.skep.cli.command.context;

import org.jspecify.annotations.NullMarked;
