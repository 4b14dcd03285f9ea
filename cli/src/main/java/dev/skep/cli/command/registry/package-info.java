/**
 * Registry credentials: those stored locally by {@code docker login}, and those stored in the
 * cluster.
 */
@NullMarked
package dev.skep.cli.command.registry;

import org.jspecify.annotations.NullMarked;
