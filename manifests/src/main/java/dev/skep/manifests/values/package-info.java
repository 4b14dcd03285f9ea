/**
 * Parsers for the value syntaxes used in Compose files: durations, sizes, ports, mounts, command
 * lines, env files and image references.
 *
 * <p>Each parser is a pure function that either returns a value or throws an {@link
 * dev.skep.manifests.values.InvalidValueException} that describes the error and the correct syntax.
 * The accepted syntax and its meaning match the observed behavior of Docker CLI 28.2.
 */
@NullMarked
package dev.skep.manifests.values;

import org.jspecify.annotations.NullMarked;
