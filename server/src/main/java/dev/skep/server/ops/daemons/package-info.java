/** Sends requests from a manager to the daemons of other nodes, through reverse tunnels. */
@NullMarked
package dev.skep.server.ops.daemons;

import org.jspecify.annotations.NullMarked;
