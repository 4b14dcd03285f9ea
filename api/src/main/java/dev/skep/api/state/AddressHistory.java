package dev.skep.api.state;

import dev.skep.api.model.Network;
import dev.skep.api.model.Network.ReleasedAddress;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the {@linkplain Network.Status#released released addresses} of each network, and returns
 * a slot's address to its next task.
 */
final class AddressHistory {
  private final ClusterState before;
  private final StateDraft draft;
  private final Map<String, List<ReleasedAddress>> releases = new TreeMap<>();

  private AddressHistory(ClusterState before, StateDraft draft) {
    this.before = before;
    this.draft = draft;
  }

  /** Records the addresses that a commit has released, with one change to each network. */
  static void record(ClusterState before, StateDraft draft) {
    if (draft.featureLevel() >= FeatureLevel.ADDRESS_HISTORY) {
      AddressHistory history = new AddressHistory(before, draft);
      draft.changes().forEach(history::collect);
      history.releases.forEach(history::append);
    }
  }

  private void collect(Change change) {
    switch (change) {
      case Change.Updated(Task old, Task task) when !task.holdsAddresses() -> collect(old);
      case Change.Deleted(Task old) -> collect(old);
      case Change.Updated(Service old, Service service) ->
          collect(old, service.allocatedEndpoint());
      case Change.Deleted(Service old) -> collect(old, ServiceEndpoint.NONE);
      default -> {}
    }
  }

  private void collect(Service old, ServiceEndpoint kept) {
    old.allocatedEndpoint().addresses().stream()
        .filter(vip -> !kept.addresses().contains(vip))
        .forEach(vip -> add(vip.network(), ReleasedAddress.of(vip.address())));
  }

  /** No client knows the addresses of a task that was never assigned to a node. */
  private void collect(Task task) {
    if (task.holdsAddresses() && task.node() != null) {
      before.serviceRevision(task.revision()).ifPresent(it -> collect(task, it.spec()));
    }
  }

  private void collect(Task task, ServiceSpec spec) {
    boolean kept = VolumeUse.hasStableIdentity(spec) && !hasAssignedSuccessor(task);
    List<String> networks = spec.addressedNetworks();
    for (int i = 0; i < networks.size(); i++) {
      Ipv4 address = task.addresses().get(i);
      add(
          networks.get(i),
          kept && !networks.get(i).equals(Network.INGRESS)
              ? new ReleasedAddress(address, task.service(), task.slot())
              : ReleasedAddress.of(address));
    }
  }

  /** After a failover, the slot keeps the address of the task that has taken over. */
  private boolean hasAssignedSuccessor(Task task) {
    return before
        .tasksInSlot(task.service(), task.slotKey())
        .anyMatch(it -> it.node() != null && it.meta().version() > task.meta().version());
  }

  private void add(String network, ReleasedAddress released) {
    releases.computeIfAbsent(network, _ -> new ArrayList<>()).add(released);
  }

  private void append(String name, List<ReleasedAddress> added) {
    @Nullable Network network = findNetwork(draft, name).orElse(null);
    if (network != null && network.status() != null) {
      Network.Status status = network.status();
      List<ReleasedAddress> merged = merge(status.released(), added);
      if (!merged.equals(status.released())) {
        draft.replace(network, network.withStatus(status.withReleased(merged)));
      }
    }
  }

  /** Keeps the latest release of each address, and at most one address for each slot. */
  private List<ReleasedAddress> merge(List<ReleasedAddress> old, List<ReleasedAddress> added) {
    LinkedHashMap<Ipv4, ReleasedAddress> merged = new LinkedHashMap<>();
    for (ReleasedAddress entry : old) {
      boolean obsolete =
          entry.service() != null
              && (draft.findService(entry.service()).isEmpty()
                  || added.stream().anyMatch(entry::hasSameSlot));
      merged.put(entry.address(), obsolete ? ReleasedAddress.of(entry.address()) : entry);
    }
    added.forEach(entry -> merged.putLast(entry.address(), entry));
    Stream.concat(
            merged.values().stream().filter(entry -> entry.service() == null),
            merged.values().stream().filter(entry -> entry.service() != null))
        .limit(Math.max(0, merged.size() - Network.Status.MAX_RELEASED))
        .toList()
        .forEach(entry -> merged.remove(entry.address()));
    return List.copyOf(merged.values());
  }

  /**
   * Returns a task that is being assigned, with the addresses that its slot has kept. The allocator
   * cannot choose them, because the predecessor is usually still running then. An address that is
   * in use is not taken, as when the predecessor's node is down.
   */
  static Task withSlotAddresses(StateDraft draft, Task task) {
    ServiceSpec spec = draft.specOf(task.revision());
    if (task.addresses().isEmpty() || !VolumeUse.hasStableIdentity(spec)) {
      return task;
    }
    List<String> networks = spec.addressedNetworks();
    List<Ipv4> addresses = new ArrayList<>();
    for (int i = 0; i < networks.size(); i++) {
      addresses.add(
          findNetwork(draft, networks.get(i))
              .flatMap(network -> findFreeSlotAddress(draft, network, task))
              .orElse(task.addresses().get(i)));
    }
    return task.withAddresses(addresses);
  }

  private static Optional<Ipv4> findFreeSlotAddress(StateDraft draft, Network network, Task task) {
    return Optional.ofNullable(network.status())
        .flatMap(status -> status.findSlotAddress(task))
        .filter(address -> !draft.allocations().usage(network.meta().name()).isAllocated(address))
        .filter(address -> !isUsedByContainer(draft, network, address));
  }

  /** A user can choose any address for a standalone container. */
  private static boolean isUsedByContainer(StateDraft draft, Network network, Ipv4 address) {
    return network.allowsStandaloneContainers()
        && draft
            .all(Kind.NODE)
            .flatMap(node -> Stream.ofNullable(((Node) node).description().network()))
            .flatMap(status -> status.attachments().stream())
            .anyMatch(it -> it.network().equals(network.id()) && it.address().equals(address));
  }

  private static Optional<Network> findNetwork(StateDraft draft, String name) {
    return draft.idByName(Kind.NETWORK, name).flatMap(draft::findNetwork);
  }
}
