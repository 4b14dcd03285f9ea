/** Tests of the CLI commands against a scripted daemon. */
@NullMarked
package dev.skep.cli.command;

import org.jspecify.annotations.NullMarked;
