/**
 * Serves the resource usage of nodes and tasks from a manager. Each node measures its own usage
 * ({@link dev.skep.agent.usage}). The manager queries the nodes on demand and keeps no history.
 *
 * <p>Invariants: usage data is never written to the store. An unresponsive node is reported as
 * missing and does not block the others. Each node is queried at most once every few seconds,
 * regardless of the number of clients. A node is trusted only for data about itself.
 */
@NullMarked
package dev.skep.server.ops.usage;

import org.jspecify.annotations.NullMarked;
