/**
 * Holds the state derived from the Raft log and preserves it across log compaction. The state is
 * written to state files in the background, and Raft snapshots refer to those files.
 *
 * <p>No data is loaded without verifying its checksum, and the previous snapshot is retained until
 * the latest one has been verified.
 */
@NullMarked
package dev.skep.store.atomix.snapshot;

import org.jspecify.annotations.NullMarked;
