/**
 * Fences singleton tasks on a node, using leases and a small watchdog process that kills a
 * container when its lease expires.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A lease is measured from just before its renewal request was sent. It uses the boot clock,
 *       which keeps running while the host is suspended and cannot be set.
 *   <li>The watchdog ({@link dev.skep.agent.fencing.WatchdogMain}) is a separate process, so an
 *       agent crash or hang cannot extend a lease.
 *   <li>The agent and the watchdog share only two files: the {@link
 *       dev.skep.agent.fencing.LeaseFile}, which the agent writes, and the watchdog's heartbeat.
 *   <li>A container that requires a lease is started only after the watchdog has sent a heartbeat.
 * </ul>
 */
@NullMarked
package dev.skep.agent.fencing;

import org.jspecify.annotations.NullMarked;
