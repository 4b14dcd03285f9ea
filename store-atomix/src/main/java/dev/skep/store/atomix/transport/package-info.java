/**
 * Request-response messaging between managers over mutual TLS.
 *
 * <p>A {@link dev.skep.store.atomix.transport.PeerTransport} accepts connections from its peers and
 * maintains one outgoing connection to each. It is independent of Raft and guarantees the
 * following:
 *
 * <ul>
 *   <li>No data from a peer is processed until its certificate has been verified.
 *   <li>A peer is identified only by its certificate.
 *   <li>Frame sizes, in-flight requests and buffered bytes are limited.
 *   <li>Every request ends with a response, an error or a timeout.
 * </ul>
 */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.transport;
