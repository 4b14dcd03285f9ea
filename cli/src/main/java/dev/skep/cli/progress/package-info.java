/**
 * Waits for services to converge and shows their progress in the style of Docker Swarm.
 *
 * <p>Invariants: a service's progress is derived only from the daemon's view of the service and its
 * tasks. The next step (continue, verify, done or stuck) is derived from that progress and the
 * time. Nothing in this package sleeps or retries: see {@link dev.skep.cli.progress.WaitCheck}.
 */
@NullMarked
package dev.skep.cli.progress;

import org.jspecify.annotations.NullMarked;
