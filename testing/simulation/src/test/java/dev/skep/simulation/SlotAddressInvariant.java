package dev.skep.simulation;

import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Ipv4;
import dev.skep.controllers.slots.SlotId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a slot with its own volume keeps its address, and that nothing else gets it. A full
 * network is exempt, and so is a task whose predecessor may still use the address.
 */
final class SlotAddressInvariant implements Invariant {
  private record Attachment(SlotId slot, String network) {}

  /** The address of the task that was assigned last in each slot. */
  private final Map<Attachment, Ipv4> addresses = new LinkedHashMap<>();

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    addresses.clear();
  }

  @Override
  public void check(Commit commit) {
    addresses.entrySet().removeIf(entry -> isLost(entry.getKey(), entry.getValue(), commit));
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)
          && before.node() == null
          && after.node() != null) {
        onAssigned(after, commit);
      }
    }
  }

  private void onAssigned(Task task, Commit commit) {
    ServiceSpec spec = PlacementOracle.specOf(commit.after(), task);
    SlotId slot = SlotId.of(task);
    if (!BudgetOracle.hasSlotVolume(spec)) {
      addresses.keySet().removeIf(it -> it.slot().equals(slot));
      return;
    }
    boolean overlaps = holders(commit.before(), slot).anyMatch(it -> it.node() != null);
    List<String> networks = spec.addressedNetworks();
    for (int i = 0; i < networks.size() && !networks.get(i).equals(Network.INGRESS); i++) {
      Ipv4 address = task.addresses().get(i);
      @Nullable Ipv4 previous = addresses.put(new Attachment(slot, networks.get(i)), address);
      if (previous != null && !previous.equals(address) && !overlaps) {
        throw new InvariantViolation(
            "a slot with its own volume keeps its address",
            "%s has %s instead of %s".formatted(TraceFormatter.describe(task), address, previous));
      }
    }
  }

  /** Returns whether a slot has lost its address for a valid reason. */
  private static boolean isLost(Attachment owner, Ipv4 address, Commit commit) {
    ClusterState state = commit.after();
    Network.@Nullable Status status =
        state.networkByName(owner.network()).map(Network::status).orElse(null);
    if (status == null || state.service(owner.slot().service()).isEmpty()) {
      return true;
    }
    if (!state.networkUsage(owner.network()).isAllocated(address)
        || holders(state, owner.slot()).anyMatch(it -> it.addresses().contains(address))) {
      return false;
    }
    boolean hasFreeAddress =
        status.subnets().stream()
            .flatMap(subnet -> subnet.range().addresses().stream())
            .filter(status::isAllocatable)
            .anyMatch(it ->
                isFree(commit.decidedOn(), owner.network(), it)
                    && isFree(state, owner.network(), it));
    if (hasFreeAddress) {
      throw new InvariantViolation(
          "nothing else gets the address of a slot", address + " belongs to " + owner);
    }
    return true;
  }

  private static boolean isFree(ClusterState state, String network, Ipv4 address) {
    return !state.networkUsage(network).isAllocated(address)
        && state.networkByName(network).map(Network::status).stream()
            .flatMap(status -> status.released().stream())
            .noneMatch(it -> it.service() != null && it.address().equals(address));
  }

  private static Stream<Task> holders(ClusterState state, SlotId slot) {
    return state.tasksInSlot(slot.service(), slot.key()).filter(Task::holdsAddresses);
  }
}
