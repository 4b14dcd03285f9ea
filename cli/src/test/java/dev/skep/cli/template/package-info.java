/** Tests of the Go template implementation behind {@code --format}. */
@NullMarked
package dev.skep.cli.template;

import org.jspecify.annotations.NullMarked;
