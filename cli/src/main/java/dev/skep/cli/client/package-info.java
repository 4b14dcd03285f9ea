/**
 * A minimal HTTP/1.1 (RFC 9112) client for the daemon's Unix socket. If the local manager is
 * unavailable, {@link dev.skep.cli.client.FailoverConnector} fails over to another manager, using
 * TLS 1.3 with this node's certificate.
 *
 * <p>Invariants: a connection carries one request at a time. Responses have a size limit and a
 * timeout, while streams have only an idle timeout. Every failure is a {@link
 * dev.skep.cli.client.DaemonException} whose message either names the daemon or repeats the
 * daemon's error message.
 */
@NullMarked
package dev.skep.cli.client;

import org.jspecify.annotations.NullMarked;
