/**
 * The use cases for volumes, backups, and drains. Reads the volumes of all nodes, and explains the
 * effects of changing them.
 */
@NullMarked
package dev.skep.server.ops.volumes;

import org.jspecify.annotations.NullMarked;
