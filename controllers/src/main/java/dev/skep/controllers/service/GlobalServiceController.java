package dev.skep.controllers.service;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Ensures that each global service has one task on every eligible node. */
public final class GlobalServiceController implements Controller<Id, ServiceSlots> {
  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state
        .services()
        .map(Service::id)
        .filter(id -> ServiceSlots.hasMode(state, id, Mode.Global.class));
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return affectedServices(change, state, Mode.Global.class);
  }

  /** Returns the IDs of the services in the given global mode that a change can affect. */
  public static Set<Id> affectedServices(
      Change change, ClusterState state, Class<? extends Mode> mode) {
    Stream<Id> affected =
        switch (change) {
          case Change.Created(Node _), Change.Deleted(Node _) -> state.services().map(Service::id);
          case Change.Updated(Node before, Node after) ->
              NodeEligibility.isAffectedBy(before, after)
                  ? state.services().map(Service::id)
                  : Stream.empty();
          case Change.Updated(FloatingAddress _, FloatingAddress _),
              Change.Deleted(FloatingAddress _) ->
              state.idByName(Kind.SERVICE, ProxyService.NAME).stream();
          default -> ServiceSlots.affectedBy(change).stream();
        };
    return affected.filter(id -> ServiceSlots.hasMode(state, id, mode)).collect(Collectors.toSet());
  }

  @Override
  public Optional<ServiceSlots> observe(ClusterState state, Observations observations, Id key) {
    return ServiceSlots.of(state, key, Mode.Global.class);
  }

  @Override
  public Plan plan(ServiceSlots view, Instant now) {
    SlotChanges changes = new SlotChanges(eventSource(), view);
    if (view.service().isRemoving()) {
      changes.remove(view.slots(), EventReason.SERVICE_REMOVED, "the service is being removed");
    } else {
      reconcileNodes(view, changes);
    }
    return changes.toPlan();
  }

  /** Adds the changes needed to run one task on every eligible node and none on other nodes. */
  public static void reconcileNodes(ServiceSlots view, SlotChanges changes) {
    Map<SlotKey, Slot> free = new HashMap<>();
    Set<SlotKey> inUse = new HashSet<>();
    for (Slot slot : vacateIneligibleNodes(view, changes)) {
      if (view.isInUse(slot)) {
        inUse.add(slot.key());
      } else {
        free.put(slot.key(), slot);
      }
    }
    NodeEligibility eligibility = NodeEligibility.of(view.spec());
    List<Node> nodesWithoutTask =
        view.nodes().stream()
            .filter(eligibility::canAcceptTask)
            .filter(node -> !inUse.contains(SlotKey.forNode(node.id())))
            .limit(changes.remainingCapacity())
            .toList();
    // The decision depends on the labels and availability of these nodes.
    nodesWithoutTask.forEach(changes::requireUnchanged);
    List<Slot> slots =
        nodesWithoutTask.stream()
            .map(Slot::unused)
            .map(slot -> free.getOrDefault(slot.key(), slot))
            .toList();
    changes.fill(slots, EventReason.TASKS_CREATED, "creating one task per eligible node");
  }

  /**
   * Adds the changes that stop or remove the tasks on ineligible and removed nodes.
   *
   * @return the slots of the remaining nodes
   */
  public static List<Slot> vacateIneligibleNodes(ServiceSlots view, SlotChanges changes) {
    NodeEligibility eligibility = NodeEligibility.of(view.spec());
    Map<Id, Node> nodesById =
        view.nodes().stream().collect(Collectors.toMap(Node::id, Function.identity()));
    boolean matchesNoNode = view.nodes().stream().noneMatch(eligibility::matches);
    List<Slot> kept = new ArrayList<>();
    List<Slot> orphaned = new ArrayList<>();
    Map<String, List<Slot>> ineligible = new TreeMap<>();
    for (Slot slot : view.slots()) {
      @Nullable Id id = slot.key().node();
      @Nullable Node node = id == null ? null : nodesById.get(id);
      if (node == null) {
        orphaned.add(slot);
      } else if (!eligibility.canKeepTask(node)
          && !outlastsOutage(view, slot, node)
          && !(matchesNoNode && outlastsNewRule(view, slot, node))) {
        if (!view.lingering().contains(slot.key())) {
          ineligible.computeIfAbsent(shutdownMessage(node), reason -> new ArrayList<>()).add(slot);
        }
      } else {
        kept.add(slot);
      }
    }
    changes.remove(
        orphaned, EventReason.NODES_REMOVED, "removing tasks because the node left the cluster");
    ineligible.forEach(
        (reason, slots) -> changes.shutDown(slots, EventReason.NODES_INELIGIBLE, reason));
    return kept;
  }

  /**
   * Returns whether a slot keeps its tasks while its node is down. A node that has only lost the
   * managers keeps serving, and a replacement could not run anywhere else.
   */
  private static boolean outlastsOutage(ServiceSlots view, Slot slot, Node node) {
    return !view.spec().isJob()
        && slot.hasRunningTask()
        && NodeEligibility.of(view.spec()).canKeepTaskWhenUp(node);
  }

  /** Returns whether only an update of {@code x-skep.placement} excludes a running task's node. */
  private static boolean outlastsNewRule(ServiceSlots view, Slot slot, Node node) {
    return !view.spec().isJob()
        && slot.isRunning()
        && slot.isOutdated(view.attempts())
        && new NodeEligibility(Constraint.swarmConstraintsOf(view.spec())).canKeepTaskWhenUp(node);
  }

  private static String shutdownMessage(Node node) {
    if (node.status().state() == Node.State.DOWN) {
      return "stopping tasks because the node is down";
    }
    if (node.isShuttingDown()) {
      return "stopping tasks because the node is shutting down";
    }
    return node.evictsTasks()
        ? "stopping tasks because the node is drained"
        : "stopping tasks because the node no longer satisfies the constraints";
  }
}
