/**
 * Implements {@link dev.skep.agent.data data connections}. Both ends connect to the port of a
 * manager, which is either one of the ends or a relay, and then run their own TLS handshake.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Each end verifies the certificate, the node ID, and the token of the other end.
 *   <li>A relay sees only ciphertext, and serves only current members of the cluster.
 *   <li>No data passes through an event loop.
 *   <li>No thread, buffer, or descriptor outlives its connection.
 * </ul>
 */
@NullMarked
package dev.skep.server.cluster.data;

import org.jspecify.annotations.NullMarked;
