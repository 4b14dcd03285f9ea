/**
 * Reads the container logs of tasks from the engines on their nodes and merges them in timestamp
 * order. {@link dev.skep.server.ops.logs.ClusterLogs} is the entry point, and each API provides its
 * own {@link dev.skep.server.ops.logs.LogSink}.
 *
 * <p>Searches and archived logs are served by the daemon of each node, with {@link
 * dev.skep.server.ops.logs.LocalLogs}.
 *
 * <p>Logs are read no faster than the client consumes them, so a slow client uses a bounded amount
 * of the manager's memory. A log that cannot be read is reported as a {@link
 * dev.skep.server.ops.logs.LogGap} and never blocks the others. All work for a client runs on a
 * single event loop.
 */
@NullMarked
package dev.skep.server.ops.logs;

import org.jspecify.annotations.NullMarked;
