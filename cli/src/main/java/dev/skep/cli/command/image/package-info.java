/** Builds images with the local {@code docker} command, and pushes them to the cluster. */
@NullMarked
package dev.skep.cli.command.image;

import org.jspecify.annotations.NullMarked;
