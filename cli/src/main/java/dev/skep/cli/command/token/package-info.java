/** The {@code skep token} commands. */
@NullMarked
package dev.skep.cli.command.token;

import org.jspecify.annotations.NullMarked;
