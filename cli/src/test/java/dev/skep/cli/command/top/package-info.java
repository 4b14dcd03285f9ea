/** Tests of the {@code skep top} command. */
@NullMarked
package dev.skep.cli.command.top;

import org.jspecify.annotations.NullMarked;
