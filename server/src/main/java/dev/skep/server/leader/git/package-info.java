/**
 * Fetches Git repositories into memory, and runs the leader's sync loop for each source.
 *
 * <p>Invariants: nothing here reads the daemon's files or environment, or runs the host's Git. JGit
 * is loaded only when a repository is accessed. Every download is bounded in size and time.
 */
@NullMarked
package dev.skep.server.leader.git;

import org.jspecify.annotations.NullMarked;
