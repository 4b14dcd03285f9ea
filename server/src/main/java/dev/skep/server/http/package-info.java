/**
 * HTTP server code that the adapters share: the local socket, the authentication of a connection,
 * and the transports for server-sent events.
 */
@NullMarked
package dev.skep.server.http;

import org.jspecify.annotations.NullMarked;
