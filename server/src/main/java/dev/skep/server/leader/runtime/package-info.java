/**
 * The runtime of the leader's background tasks.
 *
 * <p>A {@link dev.skep.server.leader.runtime.LeaderTask} names the keys that need work and performs
 * one step at a time. The {@link dev.skep.server.leader.runtime.LeaderTaskRunner} starts and stops
 * the steps with the term, wakes them up, and retries them. A step reaches the cluster only through
 * its {@link dev.skep.server.leader.runtime.TermContext}.
 */
@NullMarked
package dev.skep.server.leader.runtime;

import org.jspecify.annotations.NullMarked;
