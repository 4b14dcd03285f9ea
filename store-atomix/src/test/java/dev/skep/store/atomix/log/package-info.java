/** Tests for the Raft hard state, log validation and startup recovery. */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.log;
