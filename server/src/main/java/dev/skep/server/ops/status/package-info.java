/**
 * Builds the cluster's status summary from the health conditions, the quorum, and the disks and
 * certificates that the nodes report on demand.
 *
 * <p>Invariants: the summary is available without a quorum. An unresponsive node delays it by at
 * most two seconds. Each node is queried at most once every ten seconds, regardless of the number
 * of clients.
 */
@NullMarked
package dev.skep.server.ops.status;

import org.jspecify.annotations.NullMarked;
