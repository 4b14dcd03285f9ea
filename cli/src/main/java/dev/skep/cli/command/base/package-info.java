/**
 * Infrastructure shared by all commands: the invocation context, errors and exit codes, command
 * groups, and daemon access.
 */
@NullMarked
package dev.skep.cli.command.base;

import org.jspecify.annotations.NullMarked;
