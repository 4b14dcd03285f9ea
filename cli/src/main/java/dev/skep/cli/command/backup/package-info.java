/** Implements the {@code skep backup} commands. Identities never leave this process. */
@NullMarked
package dev.skep.cli.command.backup;

import org.jspecify.annotations.NullMarked;
