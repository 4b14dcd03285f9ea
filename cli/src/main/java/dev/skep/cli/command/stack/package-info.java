/** Commands that manage stacks. */
@NullMarked
package dev.skep.cli.command.stack;

import org.jspecify.annotations.NullMarked;
