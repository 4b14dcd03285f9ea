/** Tests for Raft members: replication, membership, snapshots and recovery. */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.raft;
