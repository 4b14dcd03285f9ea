package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.controllers.placement.PlacementTerms.Purpose;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import dev.skep.controllers.placement.VolumeRequirement.WithFiles;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Predicts with the scheduler's filters whether the replacement of a task can be scheduled with the
 * service's current spec. An instance is bound to one cluster state and caches its results.
 */
public final class PlacementCheck {
  private final ClusterState state;
  private final Id service;
  private final TaskRequirements requirements;
  private final PlacementModel model;
  private final VolumePlacement volumes;
  private final Map<Id, Boolean> currentRevisions = new HashMap<>();
  private final Map<Optional<Id>, Optional<Reason>> unschedulable = new HashMap<>();
  private final Map<Optional<Id>, Optional<Reason>> unsatisfiable = new HashMap<>();

  /** Creates a check for a service that exists in the state. */
  public PlacementCheck(ClusterState state, Id service) {
    this.state = state;
    this.service = service;
    this.model = new PlacementModel(state);
    this.volumes = new VolumePlacement(state);
    this.requirements = TaskRequirements.of(state.spec(service).orElseThrow(), state);
  }

  /**
   * Returns the reason why no available node has room for the replacement of a task, or empty if
   * one has. The capacity that outdated tasks of any service hold counts as free, so that services
   * can exchange ports or nodes in one deployment.
   */
  public Optional<Reason> whyUnschedulable(Task task) {
    return hasRules()
        ? findReason(
            task, withRules(task, Purpose.ASSIGN), new HashMap<>(), this::withUpToDateTasks)
        : findReason(task, requirements, unschedulable, this::withUpToDateTasks);
  }

  /**
   * Returns the reason why no node could run the replacement of a task even if it were available
   * and empty, or empty if one could. Waiting does not help in that case. A user must change the
   * spec or the nodes. The {@code with} and {@code apart} rules count if the update changes the
   * placement.
   */
  public Optional<Reason> whyUnsatisfiable(Task task) {
    // A move ends, and a host can join again, without a change to the spec.
    if (volumeRequirement(task) instanceof Blocked) {
      return Optional.empty();
    }
    return hasRules() && changesPlacement(task)
        ? findReason(
            task, withRules(task, Purpose.STAY), new HashMap<>(), PlacementCheck::availableAndEmpty)
        : findReason(task, requirements, unsatisfiable, PlacementCheck::availableAndEmpty);
  }

  /**
   * Returns whether placement rules send the replacement of a task to another node that may have
   * room for only one. Such replacements must be scheduled one at a time.
   */
  public boolean competesForNode(Task task) {
    Optional<Node> node =
        Optional.ofNullable(task.node())
            .filter(_ -> task.shouldRun() && task.occupiesNode() && task.slotNode() == null)
            .flatMap(state::node);
    if (hasRules()) {
      return node.flatMap(it -> model.whyUnsuitable(service, task.slotKey(), it)).isPresent();
    }
    return node.isPresent()
        && (requirements.consumesCapacity() || requirements.maxPerNode() > 0)
        && !new RuleViolations(model).suitsCurrentSpec(task);
  }

  /** Returns whether the replacement of a task must wait until other tasks have been assigned. */
  public boolean awaitsScheduler(Task task) {
    return (awaitsRelatedServices() && changesPlacement(task))
        || (competesForNode(task)
            && new RuleViolations(model)
                .awaitsScheduler(SlotRequest.next(state, service, task.slotKey())));
  }

  /**
   * Returns whether a service that is tied to this one has a task that is about to be assigned. A
   * new rule must not take effect in the meantime, because it could exclude that task's only node.
   */
  public boolean awaitsRelatedServices() {
    return RelatedServices.of(state, service, requirements.spec()).stream()
        .anyMatch(
            other -> !other.equals(service) && new RuleViolations(model).hasUnscheduledTask(other));
  }

  /**
   * Returns why the rules that an update adds leave no node for the replacement of a task, or empty
   * if they leave one or the service has no such rules.
   */
  public Optional<Reason> whyNewRulesFail(Task task) {
    return requirements
            .spec()
            .task()
            .placement()
            .extensions()
            .equals(specOf(task).task().placement().extensions())
        ? Optional.empty()
        : whyUnsatisfiable(task);
  }

  /** Returns the nodes for the replacements of tasks, if their ranking depends on other tasks. */
  Optional<Set<Id>> predictNodes(List<Task> replaced) {
    if (model.links(service).isEmpty()) {
      return Optional.empty();
    }
    PlacementModel future = new PlacementModel(state);
    Set<Id> nodes = new HashSet<>();
    for (Task task : replaced) {
      SlotRequest request = SlotRequest.next(state, service, task.slotKey());
      List<CandidateNode> choices = request.fixed() ? List.of() : future.choices(request);
      if (!choices.isEmpty()) {
        future.move(request, choices.getFirst());
        nodes.add(choices.getFirst().node().id());
      } else if (task.slotNode() == null && !hasVolumeNode(task)) {
        // The update also proceeds if only outdated tasks hold the capacity that it needs.
        TaskRequirements needs = withRules(task, Purpose.ASSIGN);
        state.nodesById().stream()
            .filter(node ->
                !nodes.contains(node.id())
                    && withUpToDateTasks(node).firstFailedFilter(needs) == null)
            .findFirst()
            .ifPresent(node -> nodes.add(node.id()));
      }
    }
    return Optional.of(nodes);
  }

  private boolean hasRules() {
    return model.links(service).stream().anyMatch(link -> link.entry().isRule());
  }

  /**
   * Returns whether the task that last ran in a slot has other placement rules than the service.
   */
  private boolean changesPlacement(Task task) {
    return state
        .tasksInSlot(service, task.slotKey())
        .filter(it -> it.status().runningSince() != null)
        .max(Comparator.comparingLong(it -> it.meta().version()))
        .filter(it -> !specOf(it).hasSameConstraints(requirements.spec()))
        .isPresent();
  }

  private TaskRequirements withRules(Task task, Purpose purpose) {
    return requirements.withTerms(
        PlacementTerms.of(model, SlotRequest.next(state, service, task.slotKey()), purpose));
  }

  /** Returns whether the replacement of a task is confined to the known node of its volume. */
  public boolean hasVolumeNode(Task task) {
    VolumeRequirement requirement = volumeRequirement(task);
    return requirement instanceof OnNode || requirement instanceof WithFiles;
  }

  /**
   * Returns why a node cannot run a new task, as a phrase such as {@code is drained}, or empty if
   * it can.
   */
  public Optional<Reason> whyUnsuitable(Node node) {
    return whyUnsuitable(node, List.of());
  }

  /** Like {@link #whyUnsuitable(Node)}, if the node also runs one task of each given spec. */
  Optional<Reason> whyUnsuitable(Node node, List<ServiceSpec> arriving) {
    return UnschedulableReason.forNode(withUpToDateTasks(node, arriving), requirements);
  }

  TaskRequirements requirements() {
    return requirements;
  }

  VolumeRequirement volumeRequirement(Task task) {
    ServiceSpec spec = requirements.spec();
    return new HostPathPlacement(state)
        .narrow(
            volumes.requirementOf(
                VolumeUse.of(service, spec, spec.mode(), task.slot()), requirements.constraints()),
            service,
            spec);
  }

  private Optional<Reason> findReason(
      Task task,
      TaskRequirements needs,
      Map<Optional<Id>, Optional<Reason>> cache,
      Function<Node, CandidateNode> toCandidate) {
    return switch (volumeRequirement(task)) {
      case Blocked(Reason reason) -> Optional.of(reason);
      case OnNode required -> UnschedulableReason.forVolume(state, required, toCandidate, needs);
      case WithFiles files -> UnschedulableReason.forFiles(files, toCandidate, needs);
      case AnyNode _ ->
          cache.computeIfAbsent(
              Optional.ofNullable(task.slotNode()), node -> findReason(node, needs, toCandidate));
    };
  }

  private Optional<Reason> findReason(
      Optional<Id> requiredNode,
      TaskRequirements needs,
      Function<Node, CandidateNode> toCandidate) {
    List<Node> nodes =
        requiredNode.map(id -> state.node(id).stream().toList()).orElseGet(state::nodesById);
    List<CandidateNode> rejected = new ArrayList<>();
    for (Node node : nodes) {
      CandidateNode candidate = toCandidate.apply(node);
      if (candidate.firstFailedFilter(needs) == null) {
        return Optional.empty();
      }
      rejected.add(candidate);
    }
    return Optional.of(UnschedulableReason.of(rejected, needs));
  }

  private static CandidateNode availableAndEmpty(Node node) {
    Node available =
        node.withAvailability(Node.Availability.ACTIVE)
            .withStatus(new Node.Status(Node.State.READY, "", node.status().address()));
    return new CandidateNode(available, 0, NodeReservations.none());
  }

  private CandidateNode withUpToDateTasks(Node node) {
    return withUpToDateTasks(node, List.of());
  }

  private CandidateNode withUpToDateTasks(Node node, List<ServiceSpec> arriving) {
    boolean otherTasksMatter = requirements.consumesCapacity() || requirements.maxPerNode() > 0;
    List<Task> tasks =
        otherTasksMatter
            ? state
                .tasksOnNode(node.id())
                .filter(task -> task.occupiesNode() && task.shouldRun() && isUpToDate(task))
                .toList()
            : List.of();
    NodeReservations reservations = NodeReservations.none();
    for (Task task : tasks) {
      reservations = reservations.plus(specOf(task));
    }
    for (ServiceSpec spec : arriving) {
      reservations = reservations.plus(spec);
    }
    CandidateNode candidate = new CandidateNode(node, 0, reservations);
    tasks.stream()
        .filter(task -> task.service().equals(service))
        .forEach(_ -> candidate.countTask());
    return candidate;
  }

  private boolean isUpToDate(Task task) {
    return currentRevisions.computeIfAbsent(
        task.revision(),
        _ -> state.spec(task.service()).filter(specOf(task)::hasSameTaskConfig).isPresent());
  }

  private ServiceSpec specOf(Task task) {
    return state.serviceRevision(task.revision()).orElseThrow().spec();
  }
}
