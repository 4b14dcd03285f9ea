/**
 * Proxies requests to the local Docker Engine. {@link dev.skep.server.engineproxy.EngineProxy} is
 * the entry point.
 *
 * <p>Traffic is neither inspected nor modified, except for hop-by-hop headers. Bodies are streamed
 * with backpressure, so a slow reader slows down the writer. When one side disconnects, the other
 * side is closed too.
 *
 * <p>Each request is handled entirely on the event loop of its client connection, and uses a new
 * connection to the engine. Connecting takes about 50 µs and avoids the problem of stale pooled
 * connections.
 *
 * <p>Two variants serve other kinds of clients. {@link dev.skep.server.engineproxy.EngineRelay}
 * returns the response to a caller that adds cluster data, and {@link
 * dev.skep.server.engineproxy.BrowserTerminal} relays an exec stream to a WebSocket. All other
 * engine calls use {@link dev.skep.agent.docker.DockerEngine}.
 */
@NullMarked
package dev.skep.server.engineproxy;

import org.jspecify.annotations.NullMarked;
