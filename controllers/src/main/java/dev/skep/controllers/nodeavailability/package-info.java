/**
 * Tracks node liveness. A node is in one of these states:
 *
 * <ul>
 *   <li>{@code ready} while its lease, which heartbeats extend, is valid.
 *   <li>{@code disconnected} if its session has ended and there has been no contact for half a
 *       lease.
 *   <li>{@code down} if its lease has expired.
 *   <li>{@code unknown} until it has contacted a new leader.
 * </ul>
 *
 * <p>A node that announces the shutdown of its host is {@code disconnected} and drained until its
 * tasks have stopped, and {@code down} afterward. A node that announces a restart of skepd gets a
 * longer grace period.
 *
 * <p>A node that goes down repeatedly receives no new tasks for a while after it returns; see
 * {@link dev.skep.controllers.nodeavailability.FlapDamping}. The tasks of a node that stays down
 * for a long time are orphaned.
 *
 * <p>Only state transitions are written to the store, not heartbeats. A leader marks a node down
 * only after observing it without interruption. If the leader may have missed heartbeats, before
 * its term or during a process pause, the node becomes unknown and has {@link
 * dev.skep.controllers.nodeavailability.NodeAvailabilityController#GRACE_LEASES} lease periods to
 * reconnect. The controllers that own the tasks of a down node decide what happens to them.
 */
@NullMarked
package dev.skep.controllers.nodeavailability;

import org.jspecify.annotations.NullMarked;
