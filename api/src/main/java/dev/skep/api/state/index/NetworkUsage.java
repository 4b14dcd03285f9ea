package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import io.vavr.collection.HashMap;
import io.vavr.collection.HashSet;
import io.vavr.collection.Map;
import io.vavr.collection.Set;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The allocated addresses of a network and the nodes that participate in it. An address stays
 * allocated while its owner holds it. The owner is a task, a service, a node's load balancer, or a
 * node's block for standalone containers.
 *
 * @param allocated all allocated addresses
 * @param tasks the number of assigned, non-terminated tasks on the network, by node ID; on the
 *     ingress network and on attachable networks, the node itself also counts as one, and so does a
 *     volume that is moving to it
 * @param loadBalancers the nodes that have a load balancer and all associated addresses
 * @param pending the nodes in {@code tasks} that are not in {@code loadBalancers}
 * @param idle the nodes that have a load balancer but no tasks
 */
@Withers
public record NetworkUsage(
    AddressSet allocated,
    Map<Id, Integer> tasks,
    Set<Id> loadBalancers,
    Set<Id> pending,
    Set<Id> idle)
    implements NetworkUsageBuilder.With {
  /** The initial value for a network that has no allocated addresses and no participating nodes. */
  static final NetworkUsage NONE =
      new NetworkUsage(
          AddressSet.EMPTY, HashMap.empty(), HashSet.empty(), HashSet.empty(), HashSet.empty());

  /** Returns whether an address is allocated. */
  public boolean isAllocated(Ipv4 address) {
    return allocated.contains(address);
  }

  /** Returns whether any address in the block is allocated. */
  public boolean isAllocated(Cidr block) {
    return allocated.containsAnyOf(block);
  }

  /** Returns the number of allocated addresses. */
  public int allocatedCount() {
    return allocated.size();
  }

  /** Returns the lowest free address in the inclusive range, or empty if there is none. */
  public Optional<Ipv4> firstFree(Ipv4 from, Ipv4 last) {
    return allocated.firstAbsent(from, last);
  }

  /**
   * Returns the nodes that need a load balancer or an address block for standalone containers, in
   * no particular order.
   */
  public Stream<Id> pendingNodes() {
    return PersistentIterators.stream(pending.iterator());
  }

  /**
   * Returns the nodes that have a load balancer that they no longer need, in no particular order.
   */
  public Stream<Id> idleNodes() {
    return PersistentIterators.stream(idle.iterator());
  }

  /** Returns whether the node has a task on the network. */
  public boolean hasTasksOn(Id node) {
    return tasks.containsKey(node);
  }

  /** Returns whether no node on this network has a missing or unneeded load balancer. */
  boolean isInSync() {
    return pending.isEmpty() && idle.isEmpty();
  }

  /** Returns a copy in which the address is allocated. */
  public NetworkUsage with(Ipv4 address) {
    return withAllocated(allocated.with(address));
  }

  /** Returns a copy in which all addresses of the block are allocated. */
  public NetworkUsage with(Cidr block) {
    AddressSet updated = allocated;
    for (Ipv4 address : block.addresses()) {
      updated = updated.with(address);
    }
    return withAllocated(updated);
  }

  private NetworkUsage without(Cidr block) {
    AddressSet updated = allocated;
    for (Ipv4 address : block.addresses()) {
      updated = updated.without(address);
    }
    return withAllocated(updated);
  }

  NetworkUsage without(Ipv4 address) {
    return withAllocated(allocated.without(address));
  }

  NetworkUsage withTaskOn(Id node) {
    int before = tasks.getOrElse(node, 0);
    Map<Id, Integer> newCounts = tasks.put(node, before + 1);
    return before > 0
        ? withTasks(newCounts)
        : new NetworkUsage(
            allocated,
            newCounts,
            loadBalancers,
            loadBalancers.contains(node) ? pending : pending.add(node),
            idle.remove(node));
  }

  NetworkUsage withoutTaskOn(Id node) {
    int before = tasks.getOrElse(node, 0);
    return before > 1
        ? withTasks(tasks.put(node, before - 1))
        : new NetworkUsage(
            allocated,
            tasks.remove(node),
            loadBalancers,
            pending.remove(node),
            loadBalancers.contains(node) ? idle.add(node) : idle);
  }

  /**
   * Returns a copy with a node's load balancer added.
   *
   * @param attachable whether the network is attachable, in which case the node remains pending
   *     until it also has a block for standalone containers
   */
  NetworkUsage withLoadBalancer(LoadBalancer loadBalancer, boolean attachable) {
    Id node = loadBalancer.node();
    NetworkUsage updated = with(loadBalancer.address());
    if (loadBalancer.standaloneBlock() != null) {
      updated = updated.with(loadBalancer.standaloneBlock());
    } else if (attachable) {
      return updated;
    }
    return new NetworkUsage(
        updated.allocated,
        tasks,
        loadBalancers.add(node),
        pending.remove(node),
        hasTasksOn(node) ? idle : idle.add(node));
  }

  NetworkUsage withoutLoadBalancer(LoadBalancer loadBalancer) {
    Id node = loadBalancer.node();
    NetworkUsage updated = without(loadBalancer.address());
    if (loadBalancer.standaloneBlock() != null) {
      updated = updated.without(loadBalancer.standaloneBlock());
    }
    return new NetworkUsage(
        updated.allocated,
        tasks,
        loadBalancers.remove(node),
        hasTasksOn(node) ? pending.add(node) : pending,
        idle.remove(node));
  }
}
