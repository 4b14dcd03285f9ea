package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathHistory;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.RelatedServices.Link;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import dev.skep.controllers.placement.VolumeRequirement.WithFiles;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Chooses the nodes for services that rules tie together. If they were scheduled one after the
 * other, the first could spread over all nodes that the second must stay apart from, or choose a
 * node that has no room for its followers.
 *
 * <p>The services take turns, and each replica gets its best node. If a replica has none, a bounded
 * backtracking search revises the earlier choices. Replicas whose tasks are about to be created
 * take part too, so the result does not depend on the order in which the controllers run.
 */
final class JointPlacement {
  /** Maximum number of replicas in one search. Further ones are scheduled individually. */
  private static final int MAX_REPLICAS = 200;

  /** Maximum number of backtracking steps for one group of services. */
  private static final int MAX_STEPS = 2_000;

  /** Number of node evaluations that take about 0.1 s. It limits a search and a scheduling pass. */
  private static final int MAX_WORK = 500_000;

  private final PlacementModel model;
  private final ClusterState state;
  private final VolumePlacement volumes;
  private final HostPathPlacement hostPaths;
  private final Set<Id> visited = new HashSet<>();
  private final Deque<Runnable> undo = new ArrayDeque<>();
  private final List<Choice> chosen = new ArrayList<>();
  private int stepsLeft;
  private long work;

  /** The node for the next task of a slot. */
  record Choice(SlotRequest request, CandidateNode node) {}

  JointPlacement(PlacementModel model, VolumePlacement volumes, HostPathPlacement hostPaths) {
    this.hostPaths = hostPaths;
    this.model = model;
    this.state = model.state();
    this.volumes = volumes;
  }

  /** Returns whether the searches have used the time of one scheduling pass. */
  boolean isExhausted() {
    return work > MAX_WORK;
  }

  /** Returns the services in the given order, except that a target precedes its followers. */
  List<Id> targetsFirst(Collection<Id> services) {
    // The second sort lets a rule prevail over a preference in the opposite direction.
    return targetsFirst(targetsFirst(services, false), true);
  }

  private List<Id> targetsFirst(Collection<Id> services, boolean onlyRules) {
    Set<Id> remaining = new HashSet<>(services);
    List<Id> sorted = new ArrayList<>();
    Deque<Id> path = new ArrayDeque<>();
    for (Id service : services) {
      if (remaining.remove(service)) {
        path.push(service);
      }
      while (!path.isEmpty()) {
        Optional<Id> target =
            model.targetsOf(path.getFirst(), onlyRules).filter(remaining::contains).findFirst();
        target.ifPresent(remaining::remove);
        target.ifPresentOrElse(path::push, () -> sorted.add(path.pop()));
      }
    }
    return sorted;
  }

  /**
   * Returns the choices for a service and those tied to it, in the order of assignment. The list is
   * empty if the services do not compete, or if an earlier call has covered them.
   */
  List<Choice> plan(Id service) {
    Map<Id, List<SlotRequest>> group = findGroup(service);
    if (group.size() < 2 || group.keySet().stream().allMatch(it -> hasAmpleNodes(it, group))) {
      return List.of();
    }
    stepsLeft = Math.min(MAX_STEPS, MAX_WORK / Math.max(1, model.candidates().size()));
    Set<Id> full = new HashSet<>();
    for (SlotRequest request : inTurns(group)) {
      if (!full.contains(request.service()) && !add(request) && !request.fixed()) {
        full.add(request.service());
      }
    }
    return popAll();
  }

  private Map<Id, List<SlotRequest>> findGroup(Id first) {
    Map<Id, List<SlotRequest>> group = new LinkedHashMap<>();
    Deque<Id> queue = new ArrayDeque<>(List.of(first));
    while (!queue.isEmpty()) {
      Id service = queue.remove();
      List<Link> rules = visited.add(service) ? rulesWithOthers(service) : List.of();
      List<SlotRequest> requests = rules.isEmpty() ? List.of() : unplaced(service);
      if (!requests.isEmpty()) {
        group.put(service, requests);
        rules.forEach(link -> queue.add(Objects.requireNonNull(link.other())));
      }
    }
    return group;
  }

  private List<Link> rulesWithOthers(Id service) {
    return model.links(service).stream()
        .filter(
            link -> link.entry().isRule() && link.other() != null && !service.equals(link.other()))
        .toList();
  }

  /** Returns the replicas that need a node now, or will as soon as their task is created. */
  private List<SlotRequest> unplaced(Id service) {
    Map<SlotKey, SlotRequest> requests = new TreeMap<>();
    Map<Id, ServiceSpec> specs = new HashMap<>();
    for (Task task : model.layout().newestDesired(service).values()) {
      boolean placed =
          task.node() == null
              ? task.moveTarget() != null
              : state.node(task.node()).filter(node -> !node.evictsTasks()).isPresent();
      if (!placed && task.slotNode() == null) {
        ServiceSpec spec =
            specs.computeIfAbsent(
                task.revision(), id -> SchedulingSpec.of(state, service, id).orElseThrow());
        requests.put(task.slotKey(), SlotRequest.of(state, task, spec));
      }
    }
    Set<Integer> slots =
        model.layout().tasks(service).stream()
            .filter(task -> task.desired() != TaskState.REMOVE)
            .map(Task::slot)
            .collect(Collectors.toCollection(HashSet::new));
    long replicas = state.spec(service).orElseThrow().replicas().orElse(0);
    for (int slot = 1; slots.size() < replicas && requests.size() < MAX_REPLICAS; slot++) {
      if (slots.add(slot)) {
        requests.put(
            SlotKey.numbered(slot), SlotRequest.next(state, service, SlotKey.numbered(slot)));
      }
    }
    return List.copyOf(requests.values());
  }

  /** Returns whether a service keeps a node for each replica wherever the others are placed. */
  private boolean hasAmpleNodes(Id service, Map<Id, List<SlotRequest>> group) {
    List<SlotRequest> requests = group.getOrDefault(service, List.of());
    int needed = requests.size();
    for (Link link : model.links(service)) {
      if (link.entry().isRule() && (link.together() || !link.entry().per().isEmpty())) {
        return false;
      }
      needed += group.getOrDefault(link.other(), List.of()).size();
    }
    TaskRequirements needs = model.prepare(requests.getFirst());
    return !VolumeUse.usesVolumes(needs.spec())
        && HostPathHistory.writtenPaths(needs.spec()).isEmpty()
        && model.candidates().stream()
                .filter(node -> node.firstFailedFilter(needs) == null)
                .limit(needed)
                .count()
            == needed;
  }

  private List<SlotRequest> inTurns(Map<Id, List<SlotRequest>> group) {
    List<Id> services = targetsFirst(group.keySet());
    return IntStream.range(0, group.values().stream().mapToInt(List::size).max().orElse(0))
        .boxed()
        .flatMap(turn ->
            services.stream()
                .flatMap(it -> group.getOrDefault(it, List.of()).stream().skip(turn).limit(1)))
        .limit(MAX_REPLICAS)
        .toList();
  }

  /** Adds a choice for one more replica. Returns false, and changes nothing, if it finds none. */
  private boolean add(SlotRequest request) {
    List<CandidateNode> nodes = choices(request);
    if (!nodes.isEmpty()) {
      push(new Choice(request, nodes.getFirst()));
      return true;
    }
    List<Choice> before = popAll();
    List<SlotRequest> all =
        Stream.concat(before.stream().map(Choice::request), Stream.of(request)).toList();
    if (!before.isEmpty()
        && !model.nodesWithRoom(request.service(), null).isEmpty()
        && search(all, new HashSet<>(), stepsLeft / 2)) {
      return true;
    }
    before.forEach(this::push);
    return false;
  }

  /**
   * Extends the choices until they cover all requests.
   *
   * @param tried the distributions that have failed, because replicas are interchangeable
   * @param reserve the number of steps to leave for the remaining replicas
   */
  private boolean search(List<SlotRequest> requests, Set<Map<List<Id>, Long>> tried, int reserve) {
    if (chosen.size() == requests.size()) {
      return true;
    }
    if (!tried.add(
        chosen.stream()
            .collect(
                Collectors.groupingBy(
                    it -> List.of(it.request.service(), it.node.node().id()),
                    Collectors.counting())))) {
      return false;
    }
    stepsLeft--;
    SlotRequest request = requests.get(chosen.size());
    if (isHopeless(requests.getLast())) {
      return false;
    }
    for (CandidateNode node : choices(request)) {
      if (stepsLeft <= reserve) {
        break;
      }
      push(new Choice(request, node));
      if (search(requests, tried, reserve)) {
        return true;
      }
      pop();
    }
    return false;
  }

  /** Further choices only exclude nodes, unless a replica waits for the target of a rule. */
  private boolean isHopeless(SlotRequest request) {
    return request.spec().task().placement().affinity().isEmpty() && choices(request).isEmpty();
  }

  private List<CandidateNode> choices(SlotRequest request) {
    work += model.candidates().size();
    List<CandidateNode> nodes = model.choices(request);
    VolumeRequirement bound =
        volumes.requirementOf(request.volumes(), model.requirementsOf(request).constraints());
    return switch (hostPaths.narrow(bound, request.service(), request.spec())) {
      case WithFiles files ->
          nodes.stream().filter(it -> files.nodes().contains(it.node())).toList();
      case Blocked _ -> List.of();
      case OnNode required ->
          nodes.stream().filter(it -> it.node().id().equals(required.node().id())).toList();
      case AnyNode any -> {
        NodeEligibility shared = new NodeEligibility(any.sharedConstraints());
        yield nodes.stream()
            .filter(it -> VolumeCopies.findIncompleteCopy(it.node(), any.volumes()).isEmpty())
            .sorted(Comparator.comparing(it -> !shared.matches(it.node())))
            .toList();
      }
    };
  }

  private void push(Choice choice) {
    chosen.add(choice);
    undo.push(model.move(choice.request, choice.node));
  }

  private void pop() {
    chosen.removeLast();
    undo.pop().run();
  }

  private List<Choice> popAll() {
    List<Choice> all = List.copyOf(chosen);
    all.forEach(_ -> pop());
    return all;
  }
}
