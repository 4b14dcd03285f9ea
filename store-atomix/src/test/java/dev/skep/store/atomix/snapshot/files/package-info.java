/** Tests for the state files that hold full snapshots and deltas. */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.snapshot.files;
