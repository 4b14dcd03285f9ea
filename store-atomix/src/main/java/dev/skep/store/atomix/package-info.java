/**
 * The managers' cluster state store, replicated with Raft.
 *
 * <p>{@link dev.skep.store.atomix.AtomixStore} implements {@link dev.skep.api.store.Store} on top
 * of {@link dev.skep.store.atomix.raft}, which replicates opaque commands, and {@link
 * dev.skep.store.atomix.transport}, which carries messages between managers.
 *
 * <p>A commit is acknowledged only after a majority of the managers has persisted it and the local
 * manager has applied it. A leader's first commit marks the start of its term. Every commit is
 * timestamped with the leader's clock.
 */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix;
