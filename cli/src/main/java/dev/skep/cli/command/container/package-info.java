/** Commands that access task containers, for example to run a command or copy files. */
@NullMarked
package dev.skep.cli.command.container;

import org.jspecify.annotations.NullMarked;
