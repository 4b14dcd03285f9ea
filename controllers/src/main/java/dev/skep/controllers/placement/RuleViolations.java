package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.PlacementTerms.Purpose;
import dev.skep.controllers.placement.PlacementTerms.Rule;
import dev.skep.controllers.placement.TaskLayout.Member;
import dev.skep.controllers.placement.TaskLayout.Presence;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the assigned tasks that violate {@code require}, {@code dedicated}, {@code with} or {@code
 * apart}, and decides which task moves. A task moves only if the scheduler's first choice for its
 * replacement ends the violation, so a rule that cannot be met stops no task.
 */
public final class RuleViolations {
  /** Interval at which a task that cannot move yet is checked again. */
  public static final Duration RECHECK_INTERVAL = Duration.ofSeconds(2);

  private static final Comparator<Task> BY_AGE =
      Comparator.comparingLong((Task task) -> task.meta().version()).thenComparing(Task::id);

  private final PlacementModel model;
  private final ClusterState state;
  private final TaskLayout layout;
  private final Map<Id, ServiceSpec> specs = new HashMap<>();
  private final Map<Id, List<Constraint>> constraints = new HashMap<>();

  /** The revisions for which no node is suitable, with the layout version at that time. */
  private final Map<Id, Integer> withoutChoices = new HashMap<>();

  /** Creates a check that includes the hypothetical moves of a model. */
  public RuleViolations(PlacementModel model) {
    this.model = model;
    this.state = model.state();
    this.layout = model.layout();
  }

  /**
   * Returns the rule that a desired task violates, worded to follow the name of its node, or empty
   * if there is none. A task whose node suits the service's current spec is left to the update.
   */
  public Optional<Reason> whyMisplaced(Task task) {
    return nodeOf(task)
        .flatMap(node ->
            findViolation(request(task), node)
                .filter(_ -> findViolation(next(task), node).isPresent()));
  }

  /** Returns whether a task's node satisfies the rules of the service's current spec. */
  public boolean suitsCurrentSpec(Task task) {
    return nodeOf(task).filter(node -> findViolation(next(task), node).isEmpty()).isPresent();
  }

  /** Returns whether a movable task is misplaced, or a follower cannot come to its node. */
  public boolean shouldLeave(Task task) {
    return (whyMisplaced(task).isPresent()
            || nodeOf(task).filter(node -> isNeededElsewhere(request(task), node)).isPresent())
        && isMovable(task);
  }

  /**
   * Returns whether the eviction of a task that {@link #shouldLeave} can begin. If two tasks must
   * be apart and can both move, only the newer one does.
   */
  public boolean canLeave(Task task) {
    if (awaitsScheduler(request(task)) || findTarget(task).isEmpty()) {
      return false;
    }
    SlotRequest request = request(task);
    Node node = nodeOf(task).orElseThrow();
    return findMismatch(request, node).isPresent()
        || isNeededElsewhere(request, node)
        || violatedRules(request, node).stream()
            .anyMatch(rule ->
                rule.link().together()
                    || !peersLeave(
                        rule, node, peer -> BY_AGE.compare(peer, task) > 0 && shouldLeave(peer)));
  }

  /**
   * Returns why a task violates a rule and stays, or empty if it does not or a move will end it.
   */
  public Optional<Reason> whyStuck(Task task) {
    return whyMisplaced(task)
        .flatMap(cause -> {
          SlotRequest request = request(task);
          Node node = nodeOf(task).orElseThrow();
          boolean ends =
              task.slotNode() != null
                  || OneTimeWork.isPerformedBy(state, task.service())
                  || node.evictsTasks()
                  || model.membersOf(request).stream()
                      .anyMatch(it ->
                          it.presence() == Presence.STAYING
                              && it.node() != layout.indexOf(node.id()))
                  || RelatedServices.of(state, task).stream().anyMatch(this::hasUnscheduledTask)
                  || findTarget(task).isPresent()
                  || (findMismatch(request, node).isEmpty()
                      && findLasting(request, node).isEmpty());
          return ends ? Optional.empty() : Optional.of(blocked(task, node).causedBy(cause));
        });
  }

  private Reason blocked(Task task, Node node) {
    String name = task.shortName(request(task).spec().name());
    return VolumeUse.bindings(state, task).stream()
        .findFirst()
        .map(volume ->
            ReasonCode.EVICTION_BLOCKED_BY_VOLUME.of(name, node.meta().name(), volume.name()))
        .orElseGet(() ->
            ReasonCode.EVICTION_BLOCKED.of(name, node.meta().name(), request(task).spec().name()));
  }

  /**
   * Returns the {@code with} or {@code apart} rule that a slot would keep violating if its volume
   * were on a node, or empty if there is none or other tasks would move to satisfy it.
   */
  public Optional<Reason> findLastingConflict(Id service, SlotKey slot, Node node) {
    SlotRequest request = SlotRequest.next(state, service, slot);
    if (model.links(request).isEmpty()) {
      return Optional.empty();
    }
    Runnable undo = model.move(request, model.candidate(node));
    Optional<Reason> conflict = findLasting(request, node);
    undo.run();
    return conflict;
  }

  private Optional<Reason> findLasting(SlotRequest request, Node node) {
    return violatedRules(request, node).stream()
        .filter(rule ->
            rule.link().together()
                ? !(request.fixed() && targetFollows(rule, node))
                : !peersLeave(rule, node, _ -> true))
        .findFirst()
        .map(Rule::reason);
  }

  private boolean peersLeave(Rule rule, Node node, Predicate<Task> willing) {
    int index = layout.indexOf(node.id());
    return rule.members().stream()
        .filter(peer -> rule.isSameDomain(peer.node(), index))
        .map(Member::request)
        .allMatch(peer ->
            state
                .tasksInSlot(peer.service(), peer.slot())
                .filter(Task::shouldRun)
                .max(BY_AGE)
                .filter(willing)
                .flatMap(this::findTarget)
                .isPresent());
  }

  private boolean targetFollows(Rule rule, Node node) {
    return Stream.ofNullable(rule.link().other())
        .flatMap(service -> layout.newestDesired(service).values().stream())
        .filter(task -> nodeOf(task).map(own -> isNeededElsewhere(request(task), own)).orElse(true))
        .flatMap(task -> findTarget(task).stream())
        .anyMatch(target -> rule.isSameDomain(target.index(), layout.indexOf(node.id())));
  }

  /** Returns the node of a task's replacement, if the task can move and that node is a remedy. */
  private Optional<CandidateNode> findTarget(Task task) {
    SlotRequest request = request(task);
    if (!isMovable(task) || withoutChoices.getOrDefault(task.revision(), -1) == layout.version()) {
      return Optional.empty();
    }
    List<CandidateNode> choices = model.choices(request);
    // Unless a rule names the service itself, the other slots have no further node either.
    if (choices.isEmpty() && !RelatedServices.of(state, task).contains(task.service())) {
      withoutChoices.put(task.revision(), layout.version());
    }
    return choices.stream()
        .findFirst()
        .filter(it -> findViolation(request, it.node()).isEmpty())
        .filter(it -> whyMisplaced(task).isPresent() || !isNeededElsewhere(request, it.node()));
  }

  /** One-time work finishes where it has begun, and a paused node keeps its tasks. */
  private boolean isMovable(Task task) {
    return task.slotNode() == null
        && !VolumeUse.isPinned(state, task)
        && state.service(task.service()).filter(Service::isOneOff).isEmpty()
        && (task.desired() == TaskState.READY || !OneTimeWork.isPerformedBy(state, task.service()))
        && nodeOf(task).filter(node -> node.availability() == Node.Availability.PAUSE).isEmpty();
  }

  /**
   * Returns whether a prediction is unreliable, because competing tasks are about to be assigned.
   */
  boolean awaitsScheduler(SlotRequest request) {
    Stream<Id> competitors =
        model.requirementsOf(request).consumesCapacity()
            ? Stream.concat(state.servicesWithUnassignedTasks(), state.servicesWithNewTasks())
            : Stream.concat(
                Stream.of(request.service()),
                RelatedServices.of(state, request.service(), request.spec()).stream());
    return competitors.anyMatch(this::hasUnscheduledTask);
  }

  boolean hasUnscheduledTask(Id service) {
    return Stream.concat(state.unassignedTasks(service), state.newTasks(service))
        .anyMatch(task ->
            state
                .waitReason(task.id())
                .map(reason ->
                    reason.is(ReasonCode.PREDECESSOR_STOPPING)
                        || reason.is(ReasonCode.QUOTA_IN_USE)
                        || reason.has(ReasonCode.NODE_CONNECTING))
                .orElse(true));
  }

  private boolean isNeededElsewhere(SlotRequest request, Node node) {
    return !request.canary()
        && state.isAffinityTarget(request.spec().name())
        && PlacementTerms.of(model, request, Purpose.STAY)
            .isNeededElsewhere(layout.indexOf(node.id()));
  }

  private Optional<Reason> findViolation(SlotRequest request, Node node) {
    return findMismatch(request, node)
        .or(() ->
            model.links(request).isEmpty()
                ? Optional.empty()
                : violatedRules(request, node).stream().findFirst().map(Rule::reason));
  }

  private List<Rule> violatedRules(SlotRequest request, Node node) {
    return PlacementTerms.of(model, request, Purpose.STAY).violatedAt(layout.indexOf(node.id()));
  }

  private Optional<Reason> findMismatch(SlotRequest request, Node node) {
    for (Constraint constraint :
        constraints.computeIfAbsent(
            request.revision(), _ -> Constraint.extensionsOf(request.spec()))) {
      if (!constraint.matches(node)) {
        return Optional.of(UnschedulableReason.forConstraint(constraint, node));
      }
    }
    return Optional.empty();
  }

  private Optional<Node> nodeOf(Task task) {
    return Optional.ofNullable(task.node())
        .filter(_ -> task.shouldRun() && task.occupiesNode())
        .flatMap(state::node);
  }

  private SlotRequest request(Task task) {
    return SlotRequest.of(
        state,
        task,
        specs.computeIfAbsent(
            task.revision(), id -> SchedulingSpec.of(state, task.service(), id).orElseThrow()));
  }

  private SlotRequest next(Task task) {
    return SlotRequest.next(state, task.service(), task.slotKey());
  }
}
