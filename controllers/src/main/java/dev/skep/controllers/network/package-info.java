/**
 * The network controller, and the network configuration that is derived from its allocations.
 *
 * <h2>AllocationController</h2>
 *
 * <p>Allocates network resources: VNIs and subnets for networks, virtual IPs and unspecified
 * published ports for services, one IP address per network for tasks, and a load balancer address
 * for each node that runs tasks on a network. The rules and ranges follow Docker Swarm
 * (docs/internals/swarm-semantics.md#networks).
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Each address, VNI and port has a single owner and stays allocated as long as that owner
 *       exists.
 *   <li>A task keeps its addresses until it is known to have terminated. On a node that is down, it
 *       keeps them until the node reports again, the node is removed, or the task is orphaned.
 *   <li>Allocations are stored on their owner, so deleting the owner releases them immediately and
 *       exactly once.
 *   <li>The least recently used address and the lowest free port are allocated first, and a service
 *       is allocated before its tasks.
 *   <li>An address that a slot keeps goes to another owner only if no other address is free.
 *   <li>An address that a node reports for a standalone container is not allocated.
 *   <li>If a pool is exhausted, the object gets a wait reason and is reconciled again when part of
 *       the pool is released.
 * </ul>
 *
 * <h2>ClusterNetworks</h2>
 *
 * <p>Computes the network configuration of each node as a pure function of the cluster state.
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
