/**
 * A minimal HTTP/1.1 (RFC 9112) client for the daemon, over its Unix socket, an SSH tunnel to that
 * socket, or TLS 1.3. If the local manager is unavailable, {@link
 * dev.skep.cli.client.FailoverConnector} fails over to another manager with this node's
 * certificate. {@link dev.skep.cli.client.ManagerListConnector} fails over among remote managers.
 *
 * <p>Invariants: a connection carries one request at a time. A request that may have been applied
 * is never repeated. A token is sent only to a manager that matches its CA pin. Responses have a
 * size limit and a timeout, while streams have only an idle timeout. Every failure is a {@link
 * dev.skep.cli.client.DaemonException} whose message either names the daemon or repeats the
 * daemon's error message.
 */
@NullMarked
package dev.skep.cli.client;

import org.jspecify.annotations.NullMarked;
