package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.disruption.BudgetLimit;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.BudgetMember.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The disruption budget of a service or a group of services in one cluster state. Tasks may stop if
 * that makes no member less available, or if at most {@link #maxUnavailable} members are not
 * available afterward. To stop tasks, use a {@link BudgetClaim}.
 */
public final class DisruptionBudget {
  /** How often a blocked action asks again, for the changes that {@link #affectedBy} omits. */
  public static final Duration RECHECK_INTERVAL = Duration.ofSeconds(2);

  /** Maximum number of members that a message names. The others are only counted. */
  private static final int MAX_LISTED_MEMBERS = 5;

  private final ClusterState state;
  private final String name;
  private final List<Service> services;
  private final int maxUnavailable;
  private final Map<SlotId, BudgetMember> members = new LinkedHashMap<>();
  private final List<BudgetMember> unavailable;

  private DisruptionBudget(ClusterState state, Service service) {
    this.state = state;
    this.name =
        state
            .spec(service.id())
            .map(ServiceSpec::disruption)
            .filter(it -> !it.group().isEmpty())
            .map(it -> "group " + it.group())
            .orElse("service " + service.meta().name());
    this.services =
        servicesSharing(state, service)
            .sorted(Comparator.comparing(it -> it.meta().name()))
            .toList();
    // The limits differ only if a part of the group was rolled back or applied.
    this.maxUnavailable =
        services.stream()
            .flatMapToInt(it -> BudgetLimit.of(state, it).stream())
            .min()
            .orElseThrow();
    for (Service each : services) {
      slotsOf(each)
          .map(slot -> new BudgetMember(each, slot))
          .forEach(it -> members.put(it.id(), it));
    }
    this.unavailable =
        members.values().stream().filter(it -> it.status() != Status.AVAILABLE).toList();
  }

  /** Returns the budget that covers a service, or empty if it has none or is being removed. */
  public static Optional<DisruptionBudget> of(ClusterState state, Id service) {
    return state
        .service(service)
        .filter(_ -> BudgetLimit.covers(state, service))
        .map(it -> new DisruptionBudget(state, it));
  }

  /** Returns the desired tasks on a node whose services have a budget, sorted by ID. */
  public static List<Task> tasksOn(ClusterState state, Id node) {
    return state
        .tasksOnNode(node)
        .filter(task ->
            task.shouldRun() && task.occupiesNode() && BudgetLimit.covers(state, task.service()))
        .sorted(Comparator.comparing(Task::id))
        .toList();
  }

  static Stream<Service> servicesSharing(ClusterState state, Service service) {
    return state
        .serviceRevision(service.revision())
        .map(ServiceRevision::spec)
        .filter(spec -> DisruptionSpec.groupKey(spec).isPresent())
        .map(state::disruptionGroup)
        .orElseGet(() -> Stream.of(service))
        .filter(it -> BudgetLimit.covers(state, it.id()));
  }

  private Stream<Slot> slotsOf(Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    Map<SlotKey, Slot> slots = new TreeMap<>();
    Slot.all(state, service.id()).stream()
        .filter(slot -> !slot.retainedTasks().isEmpty() && !slot.isCanary())
        .forEach(slot -> slots.put(slot.key(), slot));
    return spec.replicas().isPresent()
        ? replicaSlots(slots, spec.replicas().getAsLong())
        : nodeSlots(slots, NodeEligibility.of(spec));
  }

  /** A replica that has no desired task is also a member. */
  private static Stream<Slot> replicaSlots(Map<SlotKey, Slot> slots, long replicas) {
    List<Slot> desired =
        slots.values().stream().filter(slot -> !slot.desiredTasks().isEmpty()).toList();
    Stream<Slot> empty =
        Stream.concat(
            slots.values().stream().filter(slot -> slot.desiredTasks().isEmpty()),
            IntStream.rangeClosed(1, Math.toIntExact(replicas))
                .mapToObj(Slot::unused)
                .filter(slot -> !slots.containsKey(slot.key())));
    return Stream.concat(desired.stream(), empty.limit(Math.max(0, replicas - desired.size())));
  }

  /** A node that has run a global service remains a member while it is down or drained. */
  private Stream<Slot> nodeSlots(Map<SlotKey, Slot> slots, NodeEligibility eligibility) {
    return state.nodesById().stream()
        .filter(node ->
            slots.containsKey(SlotKey.forNode(node.id()))
                ? eligibility.matches(node)
                : eligibility.canAcceptTask(node))
        .map(node -> slots.getOrDefault(SlotKey.forNode(node.id()), Slot.unused(node)));
  }

  /** Returns the IDs of the services whose budget can allow other stops after a change. */
  public static Set<Id> affectedBy(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Task before, Task after)
          when (before.isServing() != after.isServing() || before.desired() != after.desired())
              && BudgetLimit.covers(state, after.service()) ->
          idsSharing(state, state.service(after.service()).stream());
      case Change.Updated(Node before, Node after)
          when before.status().state() != after.status().state()
              || before.availability() != after.availability() ->
          idsSharing(
              state,
              state
                  .tasksOnNode(after.id())
                  .map(Task::service)
                  .distinct()
                  .flatMap(id -> state.service(id).stream()));
      case Change.Updated(Volume before, Volume after)
          when before.blocksTasks() != after.blocksTasks() ->
          idsSharing(state, state.servicesMounting(after.name()));
      case Change.Updated(Service before, Service after) ->
          idsSharing(state, Stream.of(before, after));
      default -> Set.of();
    };
  }

  private static Set<Id> idsSharing(ClusterState state, Stream<Service> changed) {
    return changed
        .flatMap(it -> servicesSharing(state, it))
        .map(Service::id)
        .collect(Collectors.toSet());
  }

  /** Returns a name for messages, such as {@code service shop_db} or {@code group etcd}. */
  public String name() {
    return name;
  }

  /** Returns how many members may be unavailable after a voluntary stop. */
  public int maxUnavailable() {
    return maxUnavailable;
  }

  /** Returns the services that share the budget, sorted by name. */
  public List<Service> services() {
    return services;
  }

  /** Returns the members of all those services. */
  public List<BudgetMember> members() {
    return List.copyOf(members.values());
  }

  /** Returns the members that are not known to be available. */
  public List<BudgetMember> unavailable() {
    return unavailable;
  }

  /** Returns whether a new spec of a global service ends the membership of a task's node. */
  public boolean isExcluded(Task task, ServiceSpec next) {
    return Optional.ofNullable(task.slotNode())
        .flatMap(state::node)
        .filter(node -> !NodeEligibility.of(next).matches(node))
        .isPresent();
  }

  /** Returns whether stopping the tasks makes a member less available. */
  public boolean isDisruptedBy(Collection<Task> tasks) {
    return !disrupted(tasks, Set.of()).isEmpty();
  }

  /**
   * Returns why the tasks may not stop together now, or empty if they may. Tasks that do not belong
   * to a member are ignored.
   */
  public Optional<Reason> whyBlocked(Collection<Task> tasks) {
    return whyBlocked(tasks, Set.of(), List.of());
  }

  /**
   * Like {@link #whyBlocked(Collection)}, but after other stops.
   *
   * @param stopped the IDs of the tasks that stop anyway
   * @param reserved members that count as unavailable, whatever their status
   */
  Optional<Reason> whyBlocked(
      Collection<Task> tasks, Set<Id> stopped, Collection<SlotId> reserved) {
    List<SlotId> disrupted = disrupted(tasks, stopped);
    if (disrupted.isEmpty()) {
      return Optional.empty();
    }
    List<BudgetMember> others =
        Stream.concat(unavailable.stream().map(BudgetMember::id), reserved.stream())
            .distinct()
            .filter(id -> !disrupted.contains(id))
            .flatMap(id -> Stream.ofNullable(members.get(id)))
            .toList();
    return whyExceeded(disrupted, others);
  }

  /** Like {@link #whyBlocked(Collection)}, but counts only the selected members as unavailable. */
  public Optional<Reason> whyBlockedBy(Collection<Task> tasks, Predicate<BudgetMember> counts) {
    List<SlotId> disrupted = disrupted(tasks, Set.of());
    return disrupted.isEmpty()
        ? Optional.empty()
        : whyExceeded(
            disrupted,
            members.values().stream()
                .filter(it -> !disrupted.contains(it.id()) && counts.test(it))
                .toList());
  }

  private Optional<Reason> whyExceeded(List<SlotId> disrupted, List<BudgetMember> others) {
    if (others.size() + disrupted.size() <= maxUnavailable) {
      return Optional.empty();
    }
    Stream<BudgetMember> stopping =
        disrupted.stream().flatMap(id -> Stream.ofNullable(members.get(id)));
    return Optional.of(
        ReasonCode.BUDGET_EXHAUSTED.of(
            name,
            maxUnavailable,
            list(others.stream().map(it -> it.describe(state)), others.size()),
            disrupted.size() > 1 ? list(stopping.map(BudgetMember::name), disrupted.size()) : "",
            others.isEmpty() ? "" : others.getFirst().service().meta().name(),
            others.stream()
                .limit(MAX_LISTED_MEMBERS)
                .flatMap(it -> it.inactiveNode(state).stream())
                .map(node -> node.meta().name())
                .findFirst()
                .orElse("")));
  }

  /**
   * Returns why members that have lost their readiness may not stop yet. A planned stop often makes
   * the others unready for a moment, which must not allow all of them to stop. The wait is bounded.
   */
  Optional<Reason> whyUnsettled(Collection<Task> tasks, Set<Id> stopped, Instant now) {
    Set<SlotId> unready =
        tasks.stream()
            .filter(task ->
                Stream.ofNullable(members.get(SlotId.of(task)))
                    .anyMatch(it -> it.hasLostReadiness(task)))
            .map(SlotId::of)
            .collect(Collectors.toSet());
    if (unready.isEmpty()) {
      return Optional.empty();
    }
    List<String> settling =
        members.values().stream()
            .filter(it -> !unready.contains(it.id()) && it.isSettling(stopped, now))
            .map(it -> it.name() + " (stopped recently)")
            .toList();
    return settling.size() < maxUnavailable
        ? Optional.empty()
        : Optional.of(
            ReasonCode.BUDGET_EXHAUSTED.of(
                name, maxUnavailable, list(settling.stream(), settling.size()), "", "", ""));
  }

  /** Returns the members that become less available if the tasks stop after the given ones. */
  List<SlotId> disrupted(Collection<Task> tasks, Set<Id> stopped) {
    Set<Id> all = new HashSet<>(stopped);
    tasks.forEach(task -> all.add(task.id()));
    return tasks.stream()
        .map(SlotId::of)
        .distinct()
        .flatMap(id -> Stream.ofNullable(members.get(id)))
        .filter(it -> it.statusWithout(all) != it.statusWithout(stopped))
        .sorted(Comparator.comparing(BudgetMember::name))
        .map(BudgetMember::id)
        .toList();
  }

  private static String list(Stream<String> names, int count) {
    return names.limit(MAX_LISTED_MEMBERS).collect(Collectors.joining(", "))
        + (count > MAX_LISTED_MEMBERS ? " and " + (count - MAX_LISTED_MEMBERS) + " more" : "");
  }
}
