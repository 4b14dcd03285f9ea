/**
 * Implements {@code skep top}, a full-screen view of the resource usage of nodes and services.
 *
 * <p>Invariants: {@link TopState} and {@link TopScreen} are pure and independent of the terminal.
 * Only {@link TopSession} writes control sequences. Control characters in daemon responses or
 * container output never reach the terminal.
 */
@NullMarked
package dev.skep.cli.command.top;

import org.jspecify.annotations.NullMarked;
