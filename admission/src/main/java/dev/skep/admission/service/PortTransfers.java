package dev.skep.admission.service;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.access.ReservedEndpoints;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Orders the mutations of a transaction that moves published ports between services, possibly
 * across stacks. The state machine validates each mutation against the preceding ones, so service
 * removals come first, and a service that takes over an ingress port comes after the previous
 * owner. If services swap ports, no valid order exists and the transaction is rejected.
 */
public final class PortTransfers {
  private final ClusterState state;
  private final Map<Id, ServiceSpec> specs = new HashMap<>();
  private final List<Mutation> removals = new ArrayList<>();
  private final Map<Id, Service> services = new LinkedHashMap<>();

  private PortTransfers(ClusterState state, List<Mutation> mutations) {
    this.state = state;
    for (Mutation mutation : mutations) {
      switch (mutation) {
        case Mutation.Put(ServiceRevision revision) -> specs.put(revision.id(), revision.spec());
        case Mutation.Put(Service service) when service.isRemoving() -> removals.add(mutation);
        case Mutation.Put(Service service) -> services.put(service.id(), service);
        default -> {}
      }
    }
  }

  /**
   * Rejects the transaction if two services would publish the same port after it is committed, if a
   * service publishes a port that the cluster needs, or if {@link RouteAdmission} rejects it. Then
   * sorts its mutations into an order that the state machine accepts.
   */
  public static void checkAndReorder(ClusterState state, TransactionBuilder tx) {
    RouteAdmission.check(state, tx);
    // No conflict is possible if the transaction publishes no ports, so skip scanning the services.
    if (tx.written(ServiceRevision.class).anyMatch(PortTransfers::publishes)) {
      ReservedEndpoints reserved = new ReservedEndpoints(state, tx.settingsAfter(state));
      tx.written(ServiceRevision.class)
          .map(ServiceRevision::spec)
          .forEach(spec ->
              attributeTo(
                  Kind.SERVICE,
                  spec.name(),
                  () -> Rejection.check(reserved.findPortProblem(spec))));
      PortRules ports = new PortRules(tx.servicesAfter(state));
      tx.written(Service.class).map(Service::id).forEach(ports::check);
    }
    tx.reorder(ordered(state, tx.mutations()));
  }

  private static boolean publishes(ServiceRevision revision) {
    return !revision.spec().endpoint().ports().isEmpty();
  }

  private static List<Mutation> ordered(ClusterState state, List<Mutation> mutations) {
    PortTransfers transfers = new PortTransfers(state, mutations);
    List<Mutation> ordered = new ArrayList<>(transfers.removals);
    int remaining = transfers.services.size();
    for (Mutation mutation : mutations) {
      if (!(mutation instanceof Mutation.Put(Service service))) {
        ordered.add(mutation);
      } else if (!service.isRemoving() && --remaining == 0) {
        // At this point all revisions have been written, and no object that a service stops using
        // has been deleted yet.
        transfers.sortByPortOwnership().forEach(next -> ordered.add(new Mutation.Put(next)));
      }
    }
    return ordered;
  }

  private List<Service> sortByPortOwnership() {
    Map<Id, Set<Id>> predecessors = new LinkedHashMap<>();
    Map<Id, List<Id>> successors = new HashMap<>();
    services.forEach((id, service) -> {
      Set<Id> currentOwners = currentOwners(service);
      predecessors.put(id, currentOwners);
      currentOwners.forEach(h -> successors.computeIfAbsent(h, _ -> new ArrayList<>()).add(id));
    });
    Deque<Id> ready = new ArrayDeque<>();
    predecessors.forEach((id, currentOwners) -> {
      if (currentOwners.isEmpty()) {
        ready.add(id);
      }
    });
    List<Service> ordered = new ArrayList<>();
    while (!ready.isEmpty()) {
      Id next = ready.remove();
      ordered.add(services.get(next));
      predecessors.remove(next);
      for (Id successor : successors.getOrDefault(next, List.of())) {
        Set<Id> pending = predecessors.getOrDefault(successor, Set.of());
        if (pending.remove(next) && pending.isEmpty()) {
          ready.add(successor);
        }
      }
    }
    predecessors.keySet().forEach(exchanging -> ordered.add(services.get(exchanging)));
    return ordered;
  }

  /**
   * Returns the services in this transaction whose ingress ports are being taken over by the given
   * service.
   */
  private Set<Id> currentOwners(Service service) {
    return Optional.ofNullable(specs.get(service.revision()))
        .or(() -> state.spec(service.id()))
        .stream()
        .flatMap(spec -> spec.endpoint().ports().stream())
        .filter(port -> port.mode() == PublishMode.INGRESS && port.published() != 0)
        .flatMap(port -> state.ingressPortOwner(port.protocol(), port.published()).stream())
        .filter(holder -> !holder.equals(service.id()) && services.containsKey(holder))
        .collect(Collectors.toSet());
  }
}
