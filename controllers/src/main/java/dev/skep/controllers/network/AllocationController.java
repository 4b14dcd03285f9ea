package dev.skep.controllers.network;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Allocates IP addresses, VNIs, subnets and published ports to the objects that need them. */
public final class AllocationController
    implements Controller<AllocationController.Scope, ClusterState> {
  static final String EVENT_SOURCE = "network";

  /**
   * The single reconciliation key of this controller. Allocation is cluster-wide, because two
   * independent plans could allocate the same address.
   */
  public enum Scope {
    CLUSTER
  }

  @Override
  public Stream<Scope> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Scope.CLUSTER);
  }

  @Override
  public Set<Scope> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        switch (change) {
          case Change.Created(Task task) -> task.isNew();
          case Change.Updated(Task before, Task after) ->
              before.holdsAddresses() != after.holdsAddresses()
                  || (after.holdsAddresses() && !Objects.equals(before.node(), after.node()));
          case Change.Deleted(Task task) -> task.holdsAddresses();
          case Change.Created(Service ignored) -> true;
          case Change.Updated(Service before, Service after) ->
              before.meta().version() != after.meta().version();
          case Change.Updated(Node before, Node after) ->
              before.status().isAbsent() != after.status().isAbsent()
                  || !NetworkCollector.attachments(before)
                      .equals(NetworkCollector.attachments(after));
          case Change.Deleted(Service _),
              Change.Created(Network _),
              Change.Updated(Network _, Network _),
              Change.Deleted(Network _),
              Change.Created(Node _),
              Change.Deleted(Node _),
              Change.Created(Cluster _) ->
              true;
          default -> VolumeMoves.affectsNetworks(change);
        };
    return relevant ? Set.of(Scope.CLUSTER) : Set.of();
  }

  @Override
  public Optional<ClusterState> observe(ClusterState state, Observations observations, Scope key) {
    boolean hasPendingAllocations =
        state.servicesWithNewTasks().findAny().isPresent()
            || state.servicesNeedingAllocation().findAny().isPresent()
            || state.networksWithoutAddresses().findAny().isPresent()
            || state.networksNeedingLoadBalancerChanges().findAny().isPresent()
            || !RetainedAddresses.outdated(state).isEmpty();
    return hasPendingAllocations ? Optional.of(state) : Optional.empty();
  }

  @Override
  public Plan plan(ClusterState state, Instant now) {
    AllocationRound round = new AllocationRound(state);
    round.retainAddresses();
    round.allocateNetworks();
    round.allocateLoadBalancers();
    round.allocateServices();
    round.allocateTasks();
    return round.toPlan(now);
  }
}
