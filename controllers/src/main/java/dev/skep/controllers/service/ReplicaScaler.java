package dev.skep.controllers.service;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.VolumeUse;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Selects the slots to keep when a service is scaled down. */
final class ReplicaScaler {
  private ReplicaScaler() {}

  /**
   * Sorts the slots of a service by retention priority, highest first. If each slot has its own
   * volume, the lowest slot numbers are kept, so that the volumes in use are predictable. Otherwise
   * a task on the node that has the service's pinned volume comes first.
   */
  static List<Slot> inRetentionOrder(ServiceSlots service, List<Slot> slots) {
    ServiceSpec spec = service.spec();
    boolean hasSlotVolumes =
        VolumeUse.of(service.service().id(), spec, spec.mode(), 1).stream()
            .anyMatch(use -> use.scope() == VolumeUse.Scope.SLOT);
    Comparator<Slot> order =
        hasSlotVolumes
            ? Comparator.comparing(Slot::key)
            : Comparator.comparing(
                slot -> slot.current().filter(PlacedTask::isOnVolumeNode).isEmpty());
    return inBalancedOrder(slots).stream().sorted(order).toList();
  }

  /**
   * Sorts slots by retention priority, highest first. A slot's rank is its position among the
   * replicas on the same node, with running tasks first. Lower ranks are preferred, slots without a
   * node come last, and ties favor the lower slot number. As a result, scaling down balances the
   * replicas across nodes.
   */
  private static List<Slot> inBalancedOrder(List<Slot> slots) {
    List<Slot> runningFirst =
        slots.stream()
            .sorted(Comparator.comparing((Slot slot) -> !slot.isRunning()).thenComparing(Slot::key))
            .toList();
    Map<Id, Integer> replicasPerNode = new HashMap<>();
    List<RankedSlot> ranked = new ArrayList<>();
    for (Slot slot : runningFirst) {
      @Nullable Id node = slot.current().map(placed -> placed.task().node()).orElse(null);
      int rank = node == null ? Integer.MAX_VALUE : replicasPerNode.merge(node, 1, Integer::sum);
      ranked.add(new RankedSlot(slot, rank));
    }
    // The sort is stable, so slots of equal rank stay ordered by running state and then by number.
    return ranked.stream()
        .sorted(Comparator.comparingInt(RankedSlot::rank))
        .map(RankedSlot::slot)
        .toList();
  }

  private record RankedSlot(Slot slot, int rank) {}
}
