/** Tests that run the CLI as a separate process. */
@NullMarked
package dev.skep.cli;

import org.jspecify.annotations.NullMarked;
