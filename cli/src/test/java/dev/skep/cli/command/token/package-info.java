@NullMarked
package dev.skep.cli.command.token;

import org.jspecify.annotations.NullMarked;
