/**
 * Keeps seven days of a node's resource usage and traffic on its own disk. {@link
 * dev.skep.agent.history.MetricHistory} is the entry point.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The files have a fixed maximum size. More series lower the resolution, not the retention.
 *   <li>Rates use the monotonic clock, and the wall clock alone never causes a deletion.
 *   <li>Damage loses only the frames that it touches.
 *   <li>Only the history's own thread accesses the files, so a slow disk delays nothing else.
 *   <li>A period without samples is a gap, not a zero.
 * </ul>
 */
@NullMarked
package dev.skep.agent.history;

import org.jspecify.annotations.NullMarked;
