package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that no task gets an ingress address at which an absent node expects another task. That
 * node's proxy would send it the other task's requests. Only a full network is exempt.
 */
final class RetainedAddressInvariant implements Invariant {
  /** For each absent node, the task that had each ingress address when the node went away. */
  private final Map<Id, Map<Ipv4, Id>> expected = new HashMap<>();

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Node before, Node after)
            when before.status().isAbsent() != after.status().isAbsent() -> {
          expected.remove(after.id());
          if (after.status().isAbsent() && awaitsRecord(commit.after(), after.id())) {
            expected.put(after.id(), owners(commit.after()));
          }
        }
        case Change.Deleted(Node node) -> expected.remove(node.id());
        // The allocator cannot know of a task that is deleted before it notices the absence.
        case Change.Deleted(Task task) ->
            expected.forEach((node, owners) -> {
              if (awaitsRecord(commit.before(), node)) {
                owners.values().remove(task.id());
              }
            });
        case Change.Updated(Task before, Task after)
            when before.addresses().isEmpty() && !after.addresses().isEmpty() ->
            commit.planned().ifPresent(planned -> checkAllocation(after, planned, commit.after()));
        default -> {}
      }
    }
  }

  private void checkAllocation(Task task, PlannedTransaction plan, ClusterState after) {
    ClusterState planned = plan.baseState();
    expected.forEach((node, owners) -> {
      if (planned.node(node).filter(it -> it.status().isAbsent()).isPresent()
          && ingressAddresses(planned, task).anyMatch(owners::containsKey)
          && freeAddresses(planned)
              .filter(address -> !allocates(plan, address))
              .anyMatch(freeAddresses(after).toList()::contains)) {
        throw new InvariantViolation(
            "the ingress addresses that an absent node knows are not reused",
            TraceFormatter.describe(task) + " got one of " + owners + " of node " + node);
      }
    });
  }

  /** A planned address stays free if the same commit removes its task. */
  private static boolean allocates(PlannedTransaction plan, Ipv4 address) {
    return plan.transaction().mutations().stream()
        .anyMatch(
            it -> it instanceof Mutation.AllocateTask task && task.addresses().contains(address));
  }

  private static Optional<Network.Status> ingress(ClusterState state) {
    return state.networkByName(Network.INGRESS).map(Network::status);
  }

  /** Returns the ingress addresses that are neither allocated nor retained. */
  private static Stream<Ipv4> freeAddresses(ClusterState state) {
    Network.Status status = ingress(state).orElseThrow();
    List<Cidr> retained =
        status.loadBalancers().stream().flatMap(it -> it.retained().stream()).toList();
    return status.subnets().stream()
        .flatMap(subnet -> subnet.range().addresses().stream())
        .filter(status::isAllocatable)
        .filter(address -> !state.networkUsage(Network.INGRESS).isAllocated(address))
        .filter(address -> retained.stream().noneMatch(block -> block.contains(address)));
  }

  /** Returns whether a node is on the ingress network, and retains no addresses yet. */
  private static boolean awaitsRecord(ClusterState state, Id node) {
    return ingress(state)
        .flatMap(status -> status.findLoadBalancer(node))
        .filter(balancer -> balancer.retained().isEmpty())
        .isPresent();
  }

  private static Map<Ipv4, Id> owners(ClusterState state) {
    Map<Ipv4, Id> owners = new HashMap<>();
    state
        .tasks()
        .filter(task -> !task.state().isTerminal())
        .forEach(task -> ingressAddresses(state, task).forEach(it -> owners.put(it, task.id())));
    return owners;
  }

  private static Stream<Ipv4> ingressAddresses(ClusterState state, Task task) {
    return ingress(state).stream()
        .flatMap(status -> task.addresses().stream().filter(status::isAllocatable));
  }
}
