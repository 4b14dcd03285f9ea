package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.PlacementTerms.Purpose;
import dev.skep.controllers.placement.RelatedServices.Link;
import dev.skep.controllers.placement.TaskLayout.Member;
import dev.skep.controllers.placement.TaskLayout.Presence;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The scheduler's view of one cluster state. It filters and ranks the nodes for a task, and
 * includes the assignments and hypothetical moves that it has recorded. The scheduler and the
 * planners use it, so that they agree. An instance is cheap to create and is not thread-safe.
 *
 * <p>The public methods refer to the next task of a slot, with the service's current spec. They
 * assume that the slot's present tasks have stopped, and ignore the location of its volumes. The
 * service and the node must exist in the state.
 */
public final class PlacementModel {
  private final ClusterState state;
  private final Instant failuresSince;
  private final TaskLayout layout;
  private final List<CandidateNode> candidates = new ArrayList<>();
  private final Map<Id, TaskRequirements> requirements = new HashMap<>();
  private final Map<Id, List<Link>> links = new HashMap<>();
  private final Map<Id, List<Integer>> eligible = new HashMap<>();
  private final Map<String, List<Integer>> expected = new HashMap<>();

  /** The nodes that have counters for the service that was prepared last. */
  private final Set<CandidateNode> counted = new LinkedHashSet<>();

  /**
   * The scheduler's judgment of a node.
   *
   * @param rejection why the node cannot run the task, worded to follow its name; empty if it can
   * @param score the sum of the weights of the preferences
   * @param tasks the number of the service's other tasks on the node
   * @param failures the number of recent failures, or 0 if there are too few to affect the rank
   * @param hasFollowers whether a task that must run {@code with} the service needs this one here
   */
  public record Verdict(
      Node node,
      Optional<Reason> rejection,
      int score,
      int tasks,
      int failures,
      boolean hasFollowers) {}

  /** Creates the model of a state at the time of its last commit. */
  public PlacementModel(ClusterState state) {
    this(state, state.time());
  }

  PlacementModel(ClusterState state, Instant now) {
    this.state = state;
    this.failuresSince = now.minus(Placement.FAILURE_WINDOW);
    this.layout = new TaskLayout(state);
  }

  /** Returns all nodes: the suitable ones from best to worst, and then the others in ID order. */
  public List<Verdict> rank(Id service, SlotKey slot) {
    return withSlotVacated(
        SlotRequest.next(state, service, slot),
        needs ->
            Stream.concat(ranked(needs).stream(), candidates().stream())
                .distinct()
                .map(node ->
                    new Verdict(
                        node.node(),
                        UnschedulableReason.forNode(node, needs),
                        needs.terms().score(node),
                        node.tasksOfService(),
                        node.countedFailures(),
                        needs.terms().hasFollower(node.index())))
                .toList());
  }

  /** Returns why a node cannot run the task, worded to follow its name, or empty if it can. */
  public Optional<Reason> whyUnsuitable(Id service, SlotKey slot, Node node) {
    return withSlotVacated(
        SlotRequest.next(state, service, slot),
        needs -> UnschedulableReason.forNode(candidate(node), needs));
  }

  /** Like {@link #whyUnsuitable}, but checks only the {@code with} and {@code apart} rules. */
  public Optional<Reason> findConflict(Id service, SlotKey slot, Node node) {
    return Optional.ofNullable(terms(service, slot).findViolated(candidate(node)))
        .map(PlacementTerms.Rule::reason);
  }

  /** Returns the sum of the weights of the task's preferences for a node. Higher is better. */
  public int score(Id service, SlotKey slot, Node node) {
    return terms(service, slot).score(candidate(node));
  }

  /** Returns whether a move would leave behind a task that must run {@code with} this service. */
  public boolean strandsFollower(Id service, SlotKey slot, Node target) {
    PlacementTerms terms = terms(service, slot);
    return membersOf(SlotRequest.next(state, service, slot)).stream()
        .anyMatch(it -> terms.strandsFollower(it.node(), layout.indexOf(target.id())));
  }

  /**
   * Assumes from now on that a slot runs on a node, and has released its previous node.
   *
   * @return an action that undoes the move; several moves must be undone in reverse order
   */
  public Runnable move(Id service, SlotKey slot, Node target) {
    return move(SlotRequest.next(state, service, slot), candidate(target));
  }

  /**
   * Assumes from now on that a slot's next task starts on a node, and its present task still runs.
   */
  public void startMove(Id service, SlotKey slot, Node target) {
    SlotRequest request = SlotRequest.next(state, service, slot);
    assign(request, candidate(target), requirementsOf(request));
  }

  /** Assumes from now on that a node accepts no tasks. An unknown node is ignored. */
  public void exclude(@Nullable Id node) {
    findCandidate(node)
        .ifPresent(it ->
            candidates.set(
                it.index(),
                new CandidateNode(
                    it.node().withAvailability(Node.Availability.DRAIN),
                    it.index(),
                    it.reservations())));
  }

  Runnable move(SlotRequest request, CandidateNode target) {
    Runnable restoreSources = vacate(request);
    Runnable restoreTarget = target.checkpoint();
    target.reserve(requirementsOf(request));
    layout.add(new Member(request, target.index(), Presence.STAYING, true, true, true), true);
    return () -> {
      layout.removeLast(request.service());
      restoreTarget.run();
      restoreSources.run();
    };
  }

  /** Records an assignment. The requirements are the result of the latest {@link #prepare}. */
  void assign(SlotRequest request, CandidateNode node, TaskRequirements needs) {
    counted.add(node);
    node.assign(needs);
    layout.add(new Member(request, node.index(), Presence.STAYING, true, true, true), false);
  }

  /** Counts a task for spreading on the node that its predecessor is about to release. */
  void awaitPredecessor(SlotRequest request, CandidateNode node) {
    layout.add(new Member(request, node.index(), Presence.LEAVING, false, false, true), false);
  }

  ClusterState state() {
    return state;
  }

  TaskLayout layout() {
    return layout;
  }

  /** Returns all nodes in ID order. */
  List<CandidateNode> candidates() {
    if (candidates.isEmpty() && !state.nodesById().isEmpty()) {
      for (Node node : state.nodesById()) {
        candidates.add(new CandidateNode(node, candidates.size(), state.reservations(node.id())));
      }
      ExpectedTasks.forEach(
          state,
          (id, spec) ->
              findCandidate(id)
                  .ifPresent(node -> {
                    node.expect(spec);
                    expected.computeIfAbsent(spec.name(), _ -> new ArrayList<>()).add(node.index());
                  }));
    }
    return candidates;
  }

  CandidateNode candidate(Node node) {
    return findCandidate(node.id()).orElseThrow();
  }

  Optional<CandidateNode> findCandidate(@Nullable Id node) {
    int index = layout.indexOf(node);
    return index < 0 ? Optional.empty() : Optional.of(candidates().get(index));
  }

  /** Returns the nodes of a service's {@link ExpectedTasks}, once the candidates exist. */
  List<Integer> expectedNodes(String service) {
    return expected.getOrDefault(service, List.of());
  }

  /** Returns the nodes that satisfy the constraints of a service's current spec. */
  List<Integer> eligibleNodes(Id service) {
    return eligible.computeIfAbsent(
        service,
        _ -> {
          NodeEligibility eligibility = NodeEligibility.of(state.spec(service).orElseThrow());
          return IntStream.range(0, state.nodesById().size())
              .filter(it -> eligibility.matches(layout.node(it)))
              .boxed()
              .toList();
        });
  }

  /** Returns whether a chain of {@code with} rules leads from one service to another. */
  boolean follows(Id follower, Id target) {
    Set<Id> reached = new HashSet<>();
    Deque<Id> queue = new ArrayDeque<>(List.of(follower));
    while (!queue.isEmpty()) {
      targetsOf(queue.remove(), true).filter(reached::add).forEach(queue::add);
    }
    return reached.contains(target);
  }

  /** Returns the services that the {@code with} entries of a service name. */
  Stream<Id> targetsOf(Id service, boolean onlyRules) {
    return links(service).stream()
        .filter(
            link -> link.together() && !link.incoming() && (!onlyRules || link.entry().isRule()))
        .flatMap(link -> Stream.ofNullable(link.other()));
  }

  /**
   * Returns the nodes that could run a task of a service if it had no rules about other tasks.
   *
   * @param companion the spec of a further task that must fit on the node, or null
   */
  List<Integer> nodesWithRoom(Id service, @Nullable ServiceSpec companion) {
    SlotRequest request = SlotRequest.next(state, service, SlotKey.numbered(1));
    TaskRequirements needs = requirementsOf(request);
    return candidates().stream()
        .filter(it ->
            new CandidateNode(
                        it.node(),
                        it.index(),
                        companion == null ? it.reservations() : it.reservations().plus(companion))
                    .firstFailedFilter(needs)
                == null)
        .map(CandidateNode::index)
        .toList();
  }

  List<Link> links(SlotRequest request) {
    return links(request.service(), request.revision(), request.spec());
  }

  /** Returns the links of a service's current spec. */
  List<Link> links(Id service) {
    return links(
        service,
        state.service(service).orElseThrow().revision(),
        state.spec(service).orElseThrow());
  }

  private List<Link> links(Id service, Id revision, ServiceSpec spec) {
    return links.computeIfAbsent(revision, _ -> RelatedServices.links(state, service, spec));
  }

  /** Returns the tasks that are in the slot of a request. */
  List<Member> membersOf(SlotRequest request) {
    return layout.members(request.service()).stream().filter(it -> it.isInSlotOf(request)).toList();
  }

  /** Returns the requirements that do not depend on the locations of other tasks. */
  TaskRequirements requirementsOf(SlotRequest request) {
    return requirements.computeIfAbsent(
        request.revision(), _ -> TaskRequirements.of(request.spec(), state, layout));
  }

  private PlacementTerms terms(Id service, SlotKey slot) {
    return PlacementTerms.of(this, SlotRequest.next(state, service, slot), Purpose.ASSIGN);
  }

  /** Sets the counters of the candidates for a task, and returns all of its requirements. */
  TaskRequirements prepare(SlotRequest request) {
    return prepare(request, false);
  }

  private TaskRequirements prepare(SlotRequest request, boolean vacated) {
    List<CandidateNode> nodes = candidates();
    counted.forEach(CandidateNode::resetService);
    counted.clear();
    for (Member member : layout.members(request.service())) {
      boolean sameSlot = member.isInSlotOf(request);
      // A canary is removed after its promotion, so the replicas do not avoid its node.
      boolean ranked =
          member.ranked() && !sameSlot && (request.canary() || !member.request().canary());
      track(nodes.get(member.node()))
          .countTask(ranked, member.occupies() && member.desired() && !(sameSlot && vacated));
    }
    for (Task task : layout.tasks(request.service())) {
      int failures =
          task.node() != null && task.revision().equals(request.revision()) ? failuresOf(task) : 0;
      if (failures > 0) {
        findCandidate(task.node()).ifPresent(node -> track(node).countFailures(failures));
      }
    }
    state
        .service(request.service())
        .map(Service::update)
        .ifPresent(update ->
            update
                .pullingNodes()
                .forEach(
                    id -> findCandidate(id).ifPresent(node -> track(node).setPreferred(true))));
    TaskRequirements needs = requirementsOf(request);
    return links(request).isEmpty()
        ? needs
        : needs.withTerms(PlacementTerms.of(this, request, Purpose.ASSIGN));
  }

  private CandidateNode track(CandidateNode node) {
    counted.add(node);
    return node;
  }

  /**
   * Returns how many failures to count against a node for the given task. A missed start deadline
   * reaches the threshold immediately, because the next task would probably get stuck on that node
   * too.
   */
  private int failuresOf(Task task) {
    boolean failed = task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED;
    boolean stuck = EvictionReason.exceededDeadline(task, state);
    boolean recent = !task.state().isTerminal() || task.status().at().isAfter(failuresSince);
    return !recent ? 0 : stuck ? CandidateNode.FAILURE_THRESHOLD : failed ? 1 : 0;
  }

  /** Runs a query on candidates that are prepared as if the slot's present tasks had stopped. */
  <T> T withSlotVacated(SlotRequest request, Function<TaskRequirements, T> query) {
    Runnable restore = vacate(request);
    T result = query.apply(prepare(request, true));
    restore.run();
    return result;
  }

  private Runnable vacate(SlotRequest request) {
    List<Runnable> undo = new ArrayList<>();
    for (Member member : membersOf(request)) {
      if (member.occupies()) {
        CandidateNode node = candidates().get(member.node());
        undo.add(node.checkpoint());
        node.release(member.request().spec(), member.desired());
      }
    }
    return () -> undo.reversed().forEach(Runnable::run);
  }

  /**
   * Returns the tree of the given nodes. The tasks on full nodes count toward their branches too,
   * unless they are about to leave because of a constraint.
   */
  SpreadTree spreadTree(List<CandidateNode> nodes, TaskRequirements needs) {
    List<String> labels = needs.spec().task().placement().spread();
    NodeEligibility eligibility = new NodeEligibility(needs.constraints());
    return SpreadTree.of(
        nodes,
        labels.isEmpty()
            ? List.of()
            : counted.stream().filter(it -> eligibility.matches(it.node())).toList(),
        labels);
  }

  private List<CandidateNode> ranked(TaskRequirements needs) {
    List<CandidateNode> feasible = CandidateNode.feasible(candidates(), needs);
    return spreadTree(feasible, needs).ranked().stream()
        .sorted(
            Comparator.comparing((CandidateNode it) -> it.node().hasDiskPressure())
                .thenComparing(it -> !it.leavesRoom(needs)))
        .toList();
  }

  /** Returns the suitable nodes from best to worst. A node with the slot's files comes first. */
  List<CandidateNode> choices(SlotRequest request) {
    Optional<Id> previous =
        PreviousNode.isPreferredBy(request.spec())
            ? PreviousNode.of(request.service(), request.slot(), state)
            : Optional.empty();
    return withSlotVacated(request, this::ranked).stream()
        .sorted(
            Comparator.comparing(it ->
                it.countedFailures() > 0 || previous.filter(it.node().id()::equals).isEmpty()))
        .toList();
  }
}
