/** Support for commands that list and inspect objects: columns, filters and format templates. */
@NullMarked
package dev.skep.cli.command.list;

import org.jspecify.annotations.NullMarked;
