/**
 * Commands for migrating from another orchestrator. They do not modify the workloads that run
 * there.
 */
@NullMarked
package dev.skep.cli.command.migration;

import org.jspecify.annotations.NullMarked;
