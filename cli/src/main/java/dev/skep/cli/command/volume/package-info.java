/** Implements the {@code skep volume} commands. */
@NullMarked
package dev.skep.cli.command.volume;

import org.jspecify.annotations.NullMarked;
