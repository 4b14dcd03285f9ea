/**
 * Finds the containers of tasks, manages their exec instances, and connects tunnels to their ports.
 */
@NullMarked
package dev.skep.server.ops.containers;

import org.jspecify.annotations.NullMarked;
