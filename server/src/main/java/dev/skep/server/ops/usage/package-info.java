/**
 * Serves the resource usage of nodes and tasks from a manager. Each node measures its own usage
 * ({@link dev.skep.agent.usage}) and keeps its history ({@link dev.skep.agent.history}). The
 * manager queries the nodes on demand.
 *
 * <p>Invariants: usage data is never written to the store. An unresponsive node is reported as
 * missing and does not block the others. A node's current usage is queried at most once every few
 * seconds, regardless of the number of clients. A node is trusted only for data about itself.
 */
@NullMarked
package dev.skep.server.ops.usage;

import org.jspecify.annotations.NullMarked;
