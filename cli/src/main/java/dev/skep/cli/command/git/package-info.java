/** The commands that manage Git sources. */
@NullMarked
package dev.skep.cli.command.git;

import org.jspecify.annotations.NullMarked;
