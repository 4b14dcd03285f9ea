package dev.skep.controllers.alert;

import dev.skep.api.Id;
import dev.skep.api.model.AlertState.Cause;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.health.ClusterHealth;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The problems of one evaluation, with the objects that they refer to. */
public final class ProblemIndex {
  static final String ROUTE = "route";

  private final ClusterState state;
  private final Instant now;
  private final List<Problem> degraded;
  private final Set<String> uncheckedNodes;
  private final Map<String, List<Problem>> byObject;
  private final Map<String, Id> routeServices = new HashMap<>();
  private final Map<String, Integer> servicesByReason = new HashMap<>();

  /**
   * Indexes problems.
   *
   * @param problems everything that is not healthy, with causes before their effects
   * @param uncheckedNodes the IDs of the nodes that did not respond to the latest check
   */
  public ProblemIndex(
      ClusterState state, Instant now, List<Problem> problems, Set<String> uncheckedNodes) {
    this.state = state;
    this.now = now;
    this.degraded = problems.stream().filter(it -> it.health().is(HealthView.DEGRADED)).toList();
    this.uncheckedNodes = Set.copyOf(uncheckedNodes);
    this.byObject = problems.stream().collect(Collectors.groupingBy(ProblemIndex::key));
    degraded.stream()
        .filter(it -> it.kind().equals("service"))
        .forEach(it -> servicesByReason.merge(it.health().reason(), 1, Integer::sum));
    state.routes().forEach(entry -> routeServices.put(entry.route().name(), entry.service()));
  }

  static String key(Problem problem) {
    return problem.kind() + "/" + problem.id();
  }

  static String key(Cause cause) {
    return cause.kind() + "/" + cause.id();
  }

  static String key(Resource object) {
    return object.kind().displayName() + "/" + object.id();
  }

  ClusterState state() {
    return state;
  }

  Instant now() {
    return now;
  }

  List<Problem> degraded() {
    return degraded;
  }

  /** Returns the problems of the object with the given key, including progressing ones. */
  List<Problem> of(String key) {
    return byObject.getOrDefault(key, List.of());
  }

  /** Returns the number of services that are degraded for a reason. */
  int countServices(String reason) {
    return servicesByReason.getOrDefault(reason, 0);
  }

  /** Returns whether the object with the given key has a problem, and a run in progress. */
  boolean isRetrying(String key) {
    return of(key).stream()
        .flatMap(problem -> owner(problem).stream())
        .flatMap(owner ->
            switch (owner) {
              case ScheduledBackup backup -> Stream.of(backup.history());
              case Service service -> Stream.ofNullable(service.jobHistory());
              default -> Stream.<JobHistory>empty();
            })
        .anyMatch(runs ->
            runs.find(JobHistory.State.RUNNING)
                .or(() -> runs.find(JobHistory.State.QUEUED))
                .isPresent());
  }

  /** Returns whether only a node can report the end of a problem, and that node did not respond. */
  boolean isUnchecked(Cause cause) {
    return uncheckedNodes.contains(cause.id())
        && Stream.of(HealthReason.ADDRESS_LOST, HealthReason.CERTIFICATE_EXPIRING)
            .anyMatch(it -> it.wireName().equals(cause.reason()));
  }

  Optional<? extends Resource> owner(Problem problem) {
    return owner(problem.kind(), problem.id());
  }

  /**
   * Returns the stored object: the service of a route, the node of a certificate, or the object
   * itself.
   */
  Optional<? extends Resource> owner(String kind, String id) {
    return switch (kind) {
      case "cluster" -> state.cluster();
      case "certificate" -> Id.tryParse(id).flatMap(state::node);
      case ROUTE -> Optional.ofNullable(routeServices.get(id)).flatMap(state::service);
      default ->
          Stream.of(Kind.values())
              .filter(it -> it.displayName().equals(kind))
              .findFirst()
              .flatMap(found -> Id.tryParse(id).flatMap(parsed -> state.resource(found, parsed)));
    };
  }

  /**
   * Returns the names of the stacks that contain or mount an object, or that a Git source manages.
   */
  Stream<String> stacks(Resource object) {
    return switch (object) {
      case Service service ->
          Stream.of(ClusterHealth.stackName(service)).filter(it -> !it.isEmpty());
      case Volume volume -> state.servicesMounting(volume.name()).flatMap(this::stacks);
      case GitSource source ->
          state.idByName(Kind.SET, source.spec().set()).flatMap(state::applySet).stream()
              .flatMap(set -> set.members().stream())
              .flatMap(member -> state.stack(member.object()).stream())
              .map(stack -> stack.meta().name());
      default -> Stream.empty();
    };
  }

  /**
   * Returns whether a notification's filters match a problem, its owner, or one of the owner's
   * stacks.
   */
  boolean matches(Notification.Spec spec, Problem problem) {

    return spec.matches(problem.kind(), problem.name())
        || owner(problem).filter(owner -> matches(spec, owner)).isPresent();
  }

  boolean matches(Notification.Spec spec, Resource object) {
    return spec.matches(object.kind().displayName(), object.meta().name())
        || stacks(object).anyMatch(stack -> spec.matches(Kind.STACK.displayName(), stack));
  }
}
