/** Tests of the {@code skep import} commands. */
@NullMarked
package dev.skep.cli.command.migration;

import org.jspecify.annotations.NullMarked;
