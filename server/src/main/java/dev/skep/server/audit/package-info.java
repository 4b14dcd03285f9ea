/**
 * Stores the audit log of a node (docs/guides/audit.md). Each node records the requests that it
 * handles in its own data directory, so recording needs no quorum and never grows the Raft log.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Rejected requests have their own files, queue and rate limit, so they cannot displace the
 *       records of changes.
 *   <li>Records contain no request bodies or headers, and no error messages that could quote them.
 * </ul>
 */
@NullMarked
package dev.skep.server.audit;

import org.jspecify.annotations.NullMarked;
