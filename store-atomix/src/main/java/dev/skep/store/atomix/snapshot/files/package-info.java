/**
 * State files: a full snapshot of the state at one log index, and deltas that contain the log
 * entries applied since then.
 *
 * <p>Atomix builds a snapshot in memory on the state machine thread and sends it sequentially in
 * small chunks. With a large state, that would block commits for seconds. Atomix snapshots
 * therefore contain only references to state files and the last few entries. A background thread
 * writes the files, and a member that is missing them fetches them from a peer.
 *
 * <p>A file that has its final name is complete, durable and immutable. Its checksum is verified
 * before use.
 */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.snapshot.files;
