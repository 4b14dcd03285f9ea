package dev.skep.controllers.service;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.Canaries;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import dev.skep.controllers.slots.SlotId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Ensures that each replicated service has as many filled slots as it has desired replicas, plus
 * those of its canary.
 */
public final class ReplicatedServiceController implements Controller<Id, ServiceSlots> {
  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    // A slot counts as filled as soon as its task is created, so a task start changes nothing.
    return SlotId.isTaskStart(change)
        ? Set.of()
        : ServiceSlots.affectedBy(change).map(Set::of).orElse(Set.of());
  }

  @Override
  public Optional<ServiceSlots> observe(ClusterState state, Observations observations, Id key) {
    return ServiceSlots.of(state, key, Mode.Replicated.class);
  }

  @Override
  public Plan plan(ServiceSlots view, Instant now) {
    SlotChanges changes = new SlotChanges(eventSource(), view);
    if (view.service().isRemoving()) {
      changes.remove(view.slots(), EventReason.SERVICE_REMOVED, "the service is being removed");
      return changes.toPlan();
    }
    List<Slot> inUse = new ArrayList<>();
    TreeMap<Integer, Slot> unused = new TreeMap<>();
    List<Slot> canaries = new ArrayList<>();
    for (Slot slot : view.slots()) {
      if (slot.isCanary()) {
        canaries.add(slot);
      } else if (view.isInUse(slot)) {
        inUse.add(slot);
      } else {
        unused.put(slot.key().number(), slot);
      }
    }
    long desired = view.spec().replicas().orElseThrow();
    if (inUse.size() > desired) {
      List<Slot> ranked = ReplicaScaler.inRetentionOrder(view, inUse);
      String reason = "removing tasks to scale down from " + inUse.size() + " to " + desired;
      changes.remove(ranked.subList((int) desired, ranked.size()), EventReason.SCALED_DOWN, reason);
    } else if (inUse.size() < desired) {
      List<Slot> taken = Stream.concat(inUse.stream(), canaries.stream()).toList();
      fillSlots(changes, freeSlots(taken, desired - inUse.size()), unused, desired);
    }
    changes.remove(
        unused.values(), EventReason.SLOTS_REMOVED, "removing the task history of unused slots");
    reconcileCanaries(view, canaries, changes);
    return changes.toPlan();
  }

  /** Creates canary slots only in a plan that changes no other slot, so their numbers are free. */
  private static void reconcileCanaries(
      ServiceSlots view, List<Slot> existing, SlotChanges changes) {
    int desired = Canaries.desiredSlots(view);
    if (desired == 0 && existing.isEmpty()) {
      return;
    }
    List<Slot> kept = Canaries.currentSlots(view).stream().limit(desired).toList();
    changes.remove(
        existing.stream().filter(slot -> !kept.contains(slot)).toList(),
        EventReason.CANARY_REMOVED,
        "removing the canary");
    if (changes.isEmpty()) {
      changes.fillWithCanaries(
          freeSlots(view.slots(), desired - kept.size()).stream().map(Slot::unused).toList());
    }
  }

  /** Creates tasks in free slots. An unused slot that is filled again keeps its task history. */
  private static void fillSlots(
      SlotChanges changes, List<Integer> free, Map<Integer, Slot> unused, long desired) {
    List<Slot> slots =
        free.stream()
            .map(number -> unused.containsKey(number) ? unused.remove(number) : Slot.unused(number))
            .toList();
    changes.fill(
        slots,
        EventReason.SCALED_UP,
        "creating tasks to reach " + desired + (desired == 1 ? " replica" : " replicas"));
  }

  /** Returns the lowest free slot numbers in ascending order. */
  private static List<Integer> freeSlots(List<Slot> inUse, long missing) {
    Set<Integer> taken =
        inUse.stream().map(slot -> slot.key().number()).collect(Collectors.toSet());
    return IntStream.iterate(1, number -> number + 1)
        .filter(number -> !taken.contains(number))
        .limit(Math.min(missing, SlotChanges.MAX_TASKS_PER_PLAN))
        .boxed()
        .toList();
  }
}
