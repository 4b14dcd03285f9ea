/**
 * Computes the network configuration of each node as a pure function of the cluster state.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Equal states produce equal configurations, in the same order.
 *   <li>A task is part of a network for as long as it holds an address there.
 *   <li>No new connections are routed to a task that is stopping or whose node is down.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.network;

import org.jspecify.annotations.NullMarked;
