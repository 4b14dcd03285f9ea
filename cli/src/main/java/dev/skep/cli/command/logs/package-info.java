/**
 * Implements {@code skep logs} and {@code skep service logs}, which show container logs from all
 * nodes.
 */
@NullMarked
package dev.skep.cli.command.logs;

import org.jspecify.annotations.NullMarked;
