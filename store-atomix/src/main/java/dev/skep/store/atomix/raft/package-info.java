/**
 * Replicates opaque commands among managers using the Atomix Raft implementation.
 *
 * <p>A {@link dev.skep.store.atomix.raft.RaftNode} is one Raft member. Every member applies the
 * same {@link dev.skep.store.atomix.snapshot.ReplicatedStateMachine} commands in the same order.
 * Only the low-level parts of Atomix are used: the Raft log, leader election and replication. Its
 * clients, timers and storage have bugs, and most classes in this package work around one of them.
 * The bugs are listed in docs/internals/atomix.md.
 *
 * <p>This package guarantees the following:
 *
 * <ul>
 *   <li>An acknowledged command is durable on a majority of the members.
 *   <li>At most one Raft command is in flight, and it batches all queued proposals.
 *   <li>A command that is reported as not proposed is never applied. All other failures report an
 *       unknown outcome.
 *   <li>A member that cannot apply a command stops instead of diverging.
 * </ul>
 *
 * <p>The Atomix Raft thread owns the log and the roles, the Atomix state machine thread applies
 * commands, and the proposer thread owns the queued proposals. Each class documents which thread it
 * is confined to.
 */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.raft;
