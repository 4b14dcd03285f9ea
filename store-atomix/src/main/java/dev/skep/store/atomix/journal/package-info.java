/**
 * Optimizations for the Atomix journal. The segment writer syncs to disk only once per change, and
 * segment readers get recently written entries from memory. Both are injected into Atomix 3.1.12 by
 * reflection and delegate all other work to the original writer and readers.
 *
 * <p>All classes in this package are confined to the Raft thread.
 */
@NullMarked
package dev.skep.store.atomix.journal;

import org.jspecify.annotations.NullMarked;
