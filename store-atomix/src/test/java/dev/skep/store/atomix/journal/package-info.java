/** Tests for the Raft log segment readers and writers. */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.journal;
