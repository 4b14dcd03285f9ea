/**
 * The node side of volume transfers. A manager connects to the {@link
 * dev.skep.agent.transfer.TransferServer} of two nodes, and relays the frames between them. See
 * "Volume transfers" in docs/internals/volumes.md.
 */
@NullMarked
package dev.skep.agent.transfer;

import org.jspecify.annotations.NullMarked;
