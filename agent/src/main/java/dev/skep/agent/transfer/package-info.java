/**
 * The node side of volume transfers. A manager connects to the {@link
 * dev.skep.agent.transfer.TransferServer} of two nodes, which then exchange the files over a data
 * connection. See "Volume transfers" in docs/internals/volumes.md.
 */
@NullMarked
package dev.skep.agent.transfer;

import org.jspecify.annotations.NullMarked;
