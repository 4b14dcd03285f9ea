package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Durability;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.api.value.SlotKey;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.controllers.placement.TaskLayout.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Judges nodes for slots that change nodes together, because their volumes do. Moves, drains,
 * standbys, failovers and restores use it to query a {@link PlacementModel}.
 *
 * <p>Each obstacle is a {@link ReasonCode#VOLUME_TARGET_UNSUITABLE} with one cause.
 *
 * @param model the model, which includes the moves that are already planned
 * @param users the slots that follow the volumes
 */
public record MoveTargets(PlacementModel model, List<User> users) {
  /**
   * A slot that follows a volume.
   *
   * @param active whether the slot needs a task now. An idle slot competes with no other task.
   */
  public record User(Id service, SlotKey slot, boolean active) {}

  /** Returns the check for the slots that follow the given volumes, with a new model. */
  public static MoveTargets of(ClusterState state, List<String> volumes) {
    return new MoveTargets(
        new PlacementModel(state),
        volumes.stream()
            .flatMap(
                name -> state.servicesMounting(name).flatMap(it -> usersOf(state, it.id(), name)))
            .distinct()
            .sorted(Comparator.comparing(it -> state.spec(it.service).orElseThrow().name()))
            .toList());
  }

  private static Stream<User> usersOf(ClusterState state, Id service, String volume) {
    ServiceSpec spec = state.spec(service).orElseThrow();
    List<User> active =
        state
            .tasksOfService(service)
            .filter(task -> task.shouldRun() && !task.hasCompleted() && !spec.isJob())
            .filter(task -> VolumeUse.follows(state, task, volume))
            .map(task -> new User(service, task.slotKey(), true))
            .toList();
    return !active.isEmpty()
        ? active.stream()
        : VolumeUse.slotOf(service, spec, volume).stream()
            .filter(slot ->
                VolumeUse.of(service, spec, spec.mode(), slot).stream()
                    .anyMatch(use -> use.name().equals(volume) && use.followsBinding()))
            .mapToObj(slot -> new User(service, SlotKey.numbered(slot), false));
  }

  /**
   * Returns the {@code with} or {@code apart} rule that forbids a planned move of volumes, or empty
   * if none does. The other moves in progress count as finished.
   */
  public static Optional<Reason> findRuleAgainstMove(
      ClusterState state, List<String> volumes, Node target) {
    MoveTargets targets = of(state, volumes);
    if (targets.hasRelatedServices()) {
      for (Volume other : state.volumes().filter(it -> !volumes.contains(it.name())).toList()) {
        Relocation.of(other)
            .flatMap(move -> state.node(move.target()))
            .ifPresent(node ->
                new MoveTargets(targets.model, of(state, List.of(other.name())).users).move(node));
      }
    }
    return targets.findConflictOrStrandedFollower(target);
  }

  /** Returns whether a spec mounts kept data that a task would not find on another node. */
  public static boolean keepsDataOnNode(ServiceSpec spec) {
    // A read-only local volume counts as well, because it would be empty on another node.
    return spec.task().container().mounts().stream()
        .filter(PreviousNode::outlivesContainer)
        .filter(mount -> !(mount.type() == ContainerSpec.Mount.Type.BIND && mount.readOnly()))
        .anyMatch(mount -> TaskData.durabilityOf(spec, mount) == Durability.KEPT);
  }

  /** Returns a node's value for each spread preference, which is empty if it has none. */
  public static List<String> spreadValues(ServiceSpec spec, Node node) {
    return spec.task().placement().spread().stream()
        .map(label -> Objects.requireNonNullElse(Constraint.label(node, label), ""))
        .toList();
  }

  /** Returns a check in which exactly the users whose spec passes a test are active. */
  public MoveTargets withActive(Predicate<ServiceSpec> active) {
    return new MoveTargets(
        model,
        users.stream()
            .map(it -> new User(it.service, it.slot, active.test(request(it).spec())))
            .toList());
  }

  /** Returns whether a {@code with} or {@code apart} entry concerns an active user. */
  public boolean hasRelatedServices() {
    return active().anyMatch(user -> !model.links(user.service).isEmpty());
  }

  /**
   * Returns why a node cannot run all users together, without regard to {@code with} and {@code
   * apart}.
   *
   * @param node a node of the state, whose availability and status may have been replaced
   */
  public Optional<Reason> findFailedFilter(Node node) {
    NodeReservations reserved = model.candidate(node).reservations();
    for (User user : users) {
      SlotRequest request = request(user);
      int index = model.candidate(node).index();
      CandidateNode candidate =
          new CandidateNode(node, index, user.active ? reserved : NodeReservations.none());
      if (user.active) {
        model.layout().members(user.service).stream()
            .filter(it -> it.node() == index && it.desired() && !it.isInSlotOf(request))
            .forEach(_ -> candidate.countTask());
        reserved = reserved.plus(request.spec());
      }
      Optional<Reason> cause =
          UnschedulableReason.forMove(candidate, model.requirementsOf(request));
      if (cause.isPresent()) {
        return cause.map(it -> obstacle(user.service, node, it));
      }
    }
    return Optional.empty();
  }

  /** Returns how many slots of some services a node has after the users have moved there. */
  public long countAfterMove(Node node, List<Id> services) {
    int index = model.candidate(node).index();
    return afterMove(
        node,
        () ->
            services.stream()
                .flatMap(service -> model.layout().members(service).stream())
                .filter(it -> it.node() == index && it.desired())
                .count());
  }

  /**
   * Returns the {@code with} or {@code apart} rule that would keep a user from starting on a node,
   * even after the movable tasks have made way or followed.
   */
  public Optional<Reason> findConflict(Node node) {
    RuleViolations violations = new RuleViolations(model);
    return !hasRelatedServices()
        ? Optional.empty()
        : afterMove(
            node,
            () ->
                active()
                    .flatMap(user ->
                        violations
                            .findLastingConflict(user.service, user.slot, node)
                            .map(it -> obstacle(user.service, node, it))
                            .stream())
                    .findFirst());
  }

  /**
   * Like {@link #findConflict}, but also requires a node for each task that must run {@code with} a
   * user. Use it if the volumes can also stay, or can go to another node.
   */
  public Optional<Reason> findConflictOrStrandedFollower(Node node) {
    return findConflict(node)
        .or(() -> {
          List<SlotRequest> followers = separatedFollowers(node);
          return followers.isEmpty()
              ? Optional.empty()
              : afterMove(node, () -> findStranded(followers, node));
        });
  }

  /** Returns the volumes that keep a task from following the users to a node. */
  public List<String> volumesLeftBehind(Node node) {
    return separatedFollowers(node).stream()
        .filter(SlotRequest::fixed)
        .flatMap(it -> it.volumes().stream().filter(VolumeUse::followsBinding).limit(1))
        .map(VolumeUse::name)
        .distinct()
        .toList();
  }

  /** Returns the other slots whose {@code with} rule holds now, and would not after the move. */
  private List<SlotRequest> separatedFollowers(Node node) {
    List<Member> followers =
        active()
            .flatMap(user -> model.links(user.service).stream())
            .filter(link -> link.incoming() && link.together() && link.entry().isRule())
            .flatMap(link -> Stream.ofNullable(link.other()))
            .distinct()
            .flatMap(service -> model.layout().members(service).stream())
            .filter(it -> !it.isLeaving() && !it.request().spec().isJob() && !hasConflict(it))
            .filter(it -> users.stream().noneMatch(user -> it.isInSlotOf(request(user))))
            .toList();
    return followers.isEmpty()
        ? List.of()
        : afterMove(
            node, () -> followers.stream().filter(this::hasConflict).map(Member::request).toList());
  }

  private boolean hasConflict(Member member) {
    return model
        .findConflict(
            member.request().service(), member.request().slot(), model.layout().node(member.node()))
        .isPresent();
  }

  private Optional<Reason> findStranded(List<SlotRequest> followers, Node node) {
    List<Runnable> undo = new ArrayList<>();
    Optional<Reason> stranded = Optional.empty();
    for (SlotRequest follower : followers) {
      List<CandidateNode> choices = model.choices(follower);
      if (choices.isEmpty()) {
        stranded =
            model
                .whyUnsuitable(follower.service(), follower.slot(), node)
                .map(it -> obstacle(follower.service(), node, it));
        break;
      }
      undo.add(model.move(follower, choices.getFirst()));
    }
    undo.reversed().forEach(Runnable::run);
    return stranded;
  }

  /** Returns the sum of the weights of all users' preferences for a node. */
  public int score(Node node) {
    return users.stream().mapToInt(user -> model.score(user.service, user.slot, node)).sum();
  }

  /**
   * Sorts nodes as the scheduler would for the first user that has preferences. A node for which
   * other tasks would have to move comes last. No node is filtered out.
   */
  public List<Node> rank(List<Node> nodes) {
    return users.stream()
        .map(this::request)
        .min(
            Comparator.comparing(
                    (SlotRequest it) -> it.spec().task().placement().spread().isEmpty())
                .thenComparing(it -> it.spec().task().placement().prefer().isEmpty()))
        .map(request ->
            model.withSlotVacated(
                request,
                needs -> {
                  List<CandidateNode> candidates = nodes.stream().map(model::candidate).toList();
                  candidates.forEach(it -> it.beginGroup(needs));
                  return model.spreadTree(candidates, needs).ranked().stream()
                      .sorted(Comparator.comparing(it -> needs.terms().findViolated(it) != null))
                      .map(CandidateNode::node)
                      .toList();
                }))
        .orElse(nodes);
  }

  /** Records the move of the active users in the model, and returns an action that undoes it. */
  public Runnable move(Node node) {
    List<Runnable> undo = active().map(user -> model.move(user.service, user.slot, node)).toList();
    return () -> undo.reversed().forEach(Runnable::run);
  }

  private <T> T afterMove(Node node, Supplier<T> query) {
    Runnable undo = move(node);
    T result = query.get();
    undo.run();
    return result;
  }

  private Stream<User> active() {
    return users.stream().filter(User::active);
  }

  private SlotRequest request(User user) {
    return SlotRequest.next(model.state(), user.service, user.slot);
  }

  private Reason obstacle(Id service, Node node, Reason cause) {
    return ReasonCode.VOLUME_TARGET_UNSUITABLE
        .of(model.state().spec(service).orElseThrow().name(), node.meta().name())
        .causedBy(cause);
  }
}
