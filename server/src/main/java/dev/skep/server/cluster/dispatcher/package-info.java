/**
 * Agent sessions between the leader's {@link dev.skep.server.cluster.dispatcher.Dispatcher} and
 * each node's {@link dev.skep.server.cluster.dispatcher.client.SessionClient}, carried over one
 * WebSocket with mutual TLS.
 *
 * <p>The package maintains these invariants:
 *
 * <ul>
 *   <li>A node is identified by its certificate.
 *   <li>Only the leader serves sessions. Other managers redirect to it.
 *   <li>A session starts with the complete set of assignments, followed by incremental updates.
 *       Each is computed from the state at the time of sending, so a missed change is only delayed.
 *   <li>A status report is acknowledged after it is committed, and the node resends it until then.
 *   <li>A node cannot make a manager buffer an unbounded amount of data.
 * </ul>
 */
@NullMarked
package dev.skep.server.cluster.dispatcher;

import org.jspecify.annotations.NullMarked;
