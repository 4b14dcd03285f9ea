/** Tests of the CLI's table and text formatting. */
@NullMarked
package dev.skep.cli.text;

import org.jspecify.annotations.NullMarked;
