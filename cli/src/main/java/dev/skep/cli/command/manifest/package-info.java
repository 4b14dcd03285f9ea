/**
 * Commands that validate, diff and apply manifests, including their output and the wait for
 * convergence.
 */
@NullMarked
package dev.skep.cli.command.manifest;

import org.jspecify.annotations.NullMarked;
