/** Help pages, command examples and shell completion, all derived from the command definitions. */
@NullMarked
package dev.skep.cli.command.help;

import org.jspecify.annotations.NullMarked;
