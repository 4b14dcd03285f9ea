/**
 * Allocates network resources: VNIs and subnets for networks, virtual IPs and unspecified published
 * ports for services, one IP address per network for tasks, and a load balancer address for each
 * node that runs tasks on a network. The rules and ranges follow Docker Swarm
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
 *   <li>The lowest free address or port is allocated first, and a service is allocated before its
 *       tasks.
 *   <li>If a pool is exhausted, the object gets a wait reason and is reconciled again when part of
 *       the pool is released.
 * </ul>
 */
@NullMarked
package dev.skep.controllers.allocation;

import org.jspecify.annotations.NullMarked;
