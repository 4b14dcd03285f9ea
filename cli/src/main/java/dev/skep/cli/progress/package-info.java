/**
 * Waits for services to converge and shows their progress in the style of Docker Swarm.
 *
 * <p>Invariants: the daemon computes the progress of a service. This package only displays it, and
 * decides from its duration whether to stop waiting. Nothing here sleeps or retries: see {@link
 * dev.skep.cli.progress.WaitCheck}.
 */
@NullMarked
package dev.skep.cli.progress;

import org.jspecify.annotations.NullMarked;
