/** Handles the differences between Linux, macOS and Windows in files, programs and variables. */
@NullMarked
package dev.skep.cli.platform;

import org.jspecify.annotations.NullMarked;
