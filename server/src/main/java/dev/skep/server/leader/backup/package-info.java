/**
 * Performs backups and restores by running restic in containers on the nodes. Volume data never
 * passes through a manager. Each step can be repeated, so a new leader continues an operation from
 * its last recorded result.
 */
@NullMarked
package dev.skep.server.leader.backup;

import org.jspecify.annotations.NullMarked;
