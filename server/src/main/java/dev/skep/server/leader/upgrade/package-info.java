/** Finalizes an upgrade after all nodes have run the new release for a day. */
@NullMarked
package dev.skep.server.leader.upgrade;

import org.jspecify.annotations.NullMarked;
