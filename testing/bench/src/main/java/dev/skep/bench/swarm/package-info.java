/**
 * Compares Docker Swarm and skep by running them alternately on the same three engines, with the
 * bare engines as a baseline.
 *
 * <p>Both receive the same commands from the same client, and running containers are counted from
 * the engines' own events.
 */
@NullMarked
package dev.skep.bench.swarm;

import org.jspecify.annotations.NullMarked;
