package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The locations of the tasks in one cluster state, including the placements that have been planned
 * since. A service is read when it is first needed. Nodes are identified by their index in ID
 * order.
 */
final class TaskLayout {
  private final ClusterState state;
  private final List<Node> nodes;
  private final Map<Id, List<Task>> tasks = new HashMap<>();
  private final Map<Id, List<Member>> stored = new HashMap<>();
  private final Map<Id, List<Planned>> planned = new HashMap<>();
  private final Map<Partition, int[]> domains = new HashMap<>();
  private final Map<String, int[]> matches = new HashMap<>();
  private int version;

  /** How a task relates to a node. */
  enum Presence {
    /** The task is assigned to the node and should stay there. */
    STAYING,
    /**
     * The task may still run, but is stopping, is on a drained node or has an assigned successor.
     */
    LEAVING,
    /** The task is not on the node yet, and cannot run on any other. */
    EXPECTED
  }

  /**
   * A task at a node.
   *
   * @param occupies whether the task holds resources and ports on the node
   * @param desired whether the task should run
   * @param ranked whether the task counts for spreading, which it does not while it is replaced
   */
  record Member(
      SlotRequest request,
      int node,
      Presence presence,
      boolean occupies,
      boolean desired,
      boolean ranked) {
    boolean isLeaving() {
      return presence == Presence.LEAVING;
    }

    boolean isInSlotOf(SlotRequest other) {
      return request.slot().equals(other.slot()) && request.service().equals(other.service());
    }
  }

  private record Planned(Member member, boolean vacates) {}

  private record Partition(String label, boolean together) {}

  TaskLayout(ClusterState state) {
    this.state = state;
    this.nodes = state.nodesById();
  }

  /** Returns a number that changes with each planned placement. */
  int version() {
    return version;
  }

  Node node(int index) {
    return nodes.get(index);
  }

  /** Returns the index of a node, which is negative if there is no such node. */
  int indexOf(@Nullable Id node) {
    return node == null
        ? -1
        : state
            .node(node)
            .map(found -> Collections.binarySearch(nodes, found, Comparator.comparing(Node::id)))
            .orElse(-1);
  }

  /** Returns the index of a candidate, which need not belong to a {@link PlacementModel}. */
  @SuppressWarnings("ReferenceEquality") // Identity is a fast path.
  int indexOf(CandidateNode candidate) {
    int index = candidate.index();
    return index < nodes.size() && nodes.get(index) == candidate.node()
        ? index
        : indexOf(candidate.node().id());
  }

  /**
   * Returns the domain of each node, as the index of the first node with the same value of a label.
   * Nodes without the label could be anywhere, so they count as neither together nor apart.
   *
   * @param label the key of the label, or empty if each node is a domain
   * @param together true for {@code with}, and false for {@code apart}
   */
  int[] domains(String label, boolean together) {
    return domains.computeIfAbsent(
        new Partition(label, together),
        _ -> {
          Map<String, Integer> first = new HashMap<>();
          int[] result = new int[nodes.size()];
          Arrays.setAll(
              result,
              index -> {
                @Nullable String value =
                    label.isEmpty() ? null : Constraint.label(node(index), label);
                return value == null || (together && value.isEmpty())
                    ? index
                    : first.computeIfAbsent(value, _ -> index);
              });
          return result;
        });
  }

  /** Returns 1 for each node that satisfies an expression, and 0 for the others. */
  int[] matches(String expression) {
    return matches.computeIfAbsent(
        expression,
        _ -> {
          Constraint constraint = Constraint.parseExpression(expression);
          return nodes.stream().mapToInt(node -> constraint.matches(node) ? 1 : 0).toArray();
        });
  }

  /** Returns all stored tasks of a service. */
  List<Task> tasks(Id service) {
    return tasks.computeIfAbsent(service, _ -> state.tasksOfService(service).toList());
  }

  /**
   * Records the next task of a slot.
   *
   * @param vacates whether to assume that the slot's other tasks have stopped
   */
  void add(Member member, boolean vacates) {
    version++;
    planned
        .computeIfAbsent(member.request.service(), _ -> new ArrayList<>())
        .add(new Planned(member, vacates));
  }

  /** Undoes the latest {@link #add} for a service. */
  void removeLast(Id service) {
    version++;
    Objects.requireNonNull(planned.get(service)).removeLast();
  }

  List<Member> members(Id service) {
    List<Member> existing = stored.computeIfAbsent(service, this::read);
    if (!planned.containsKey(service)) {
      return existing;
    }
    Map<SlotKey, Planned> next = new LinkedHashMap<>();
    planned.get(service).forEach(it -> next.put(it.member.request.slot(), it));
    List<Member> members = new ArrayList<>();
    for (Member old : existing) {
      @Nullable Planned successor = next.get(old.request.slot());
      if (successor == null) {
        members.add(old);
      } else if (old.occupies && !successor.vacates) {
        members.add(new Member(old.request, old.node, Presence.LEAVING, true, old.desired, false));
      }
    }
    next.values().forEach(it -> members.add(it.member));
    return members;
  }

  /** Returns the newest desired task of each slot of a service. */
  Map<SlotKey, Task> newestDesired(Id service) {
    Map<SlotKey, Task> newest = new HashMap<>();
    for (Task task : tasks(service)) {
      if (task.shouldRun()) {
        newest.merge(
            task.slotKey(), task, (a, b) -> a.meta().version() > b.meta().version() ? a : b);
      }
    }
    return newest;
  }

  private List<Member> read(Id service) {
    List<Member> members = new ArrayList<>();
    Map<Id, ServiceSpec> specs = new HashMap<>();
    @Nullable Map<SlotKey, Task> newest = null;
    for (Task task : tasks(service)) {
      // A desired task that has just terminated keeps its place until it is replaced.
      if (task.occupiesNode()
          || (task.shouldRun()
              && (task.node() != null || SlotRequest.fixedNode(state, task) != null))) {
        newest = newest == null ? newestDesired(service) : newest;
        ServiceSpec spec =
            specs.computeIfAbsent(
                task.revision(), id -> SchedulingSpec.of(state, service, id).orElseThrow());
        addMembers(task, newest.getOrDefault(task.slotKey(), task), spec, members);
      }
    }
    return members;
  }

  private void addMembers(Task task, Task newest, ServiceSpec spec, List<Member> members) {
    SlotRequest request = SlotRequest.of(state, task, spec);
    int index = indexOf(task.node());
    int home = request.fixed() ? indexOf(SlotRequest.fixedNode(state, task)) : -1;
    if (index >= 0) {
      boolean replaced = !newest.id().equals(task.id());
      boolean occupies = task.occupiesNode();
      if (task.shouldRun()
          && !(replaced && newest.occupiesNode())
          && (request.fixed() ? index == home : !node(index).evictsTasks())) {
        members.add(
            new Member(request, index, Presence.STAYING, occupies, true, occupies && !replaced));
      } else if (occupies && !node(index).isDown()) {
        members.add(new Member(request, index, Presence.LEAVING, true, task.shouldRun(), false));
      }
    }
    if (home >= 0
        && home != index
        && task.shouldRun()
        && NodeEligibility.of(spec).matches(node(home))) {
      members.add(
          new Member(request, home, Presence.EXPECTED, false, true, !task.slotKey().isNode()));
    }
  }
}
