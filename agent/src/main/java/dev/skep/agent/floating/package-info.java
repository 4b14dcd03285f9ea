/**
 * The node's part of floating addresses. The managers choose the candidates, this package decides
 * how well the node can serve, and keepalived elects the holder, which runs the {@code onMove}
 * hook.
 *
 * <ul>
 *   <li>No decision needs a manager or a write to the disk.
 *   <li>A holder loses its readiness only for an observed failure or a planned stop. A new daemon
 *       leaves the election unchanged until its checks have results.
 *   <li>A node takes an address only after a probe has found no foreign machine.
 *   <li>A node hands over its addresses before the kernel stops sending clients to its proxy.
 * </ul>
 */
@NullMarked
package dev.skep.agent.floating;

import org.jspecify.annotations.NullMarked;
