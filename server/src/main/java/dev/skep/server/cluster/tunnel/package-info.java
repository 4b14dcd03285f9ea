/**
 * Reverse tunnels from a manager to endpoints on other nodes, such as their Docker Engine. Workers
 * do not listen for connections. Instead, the manager generates a token and sends a tunnel request
 * through the leader. The node connects to the manager's port and presents the token, and each side
 * then joins that connection to its local endpoint.
 *
 * <p>{@link dev.skep.server.cluster.tunnel.ConnectionGuard} ensures that a daemon never mistakes
 * relayed bytes for a request.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Both certificates are verified.
 *   <li>A token is valid only for the requested node, can be used once, and expires within seconds.
 *   <li>Data flows directly between the two hosts, not through the leader.
 *   <li>Backpressure is propagated, so a slow reader slows down the writer.
 *   <li>Nothing blocks the event loops, which also serve agent sessions.
 * </ul>
 */
@NullMarked
package dev.skep.server.cluster.tunnel;

import org.jspecify.annotations.NullMarked;
