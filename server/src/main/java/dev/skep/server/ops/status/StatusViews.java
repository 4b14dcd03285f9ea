package dev.skep.server.ops.status;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.api.wire.rest.StatusView.Counts;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.api.wire.rest.StatusView.Quorum;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RouteCondition;
import dev.skep.controllers.health.RouteHealth;
import dev.skep.controllers.health.StandbyHealth;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.server.ops.view.FloatingAddressViews;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds the API view of the cluster's status. */
public final class StatusViews {
  /** The manifest kinds that have a condition, except nodes and stacks. */
  private static final List<Kind> OTHER_KINDS =
      ManifestKind.all()
          .filter(
              kind -> kind.hasHealth() && kind != ManifestKind.NODE && kind != ManifestKind.STACK)
          .map(ManifestKind::storedKind)
          .toList();

  /** The kinds of problems, ordered so that causes come before their effects. */
  private static final List<String> KINDS =
      Stream.concat(
              Stream.of("cluster", "node", "certificate", "service", "volume", "route"),
              OTHER_KINDS.stream().map(Kind::displayName))
          .toList();

  /** The reasons of services that another degraded service often explains. */
  private static final List<HealthReason> EFFECTS =
      List.of(HealthReason.DEPENDENCY_FAILED, HealthReason.REQUESTS_FAILING);

  private static final Comparator<Problem> WORST_FIRST =
      Comparator.comparing(Problem::health, HealthView.WORST_FIRST)
          // A lost image affects only future tasks, and one prune can affect many services.
          .thenComparing(problem -> problem.health().is(HealthReason.IMAGE_LOST))
          .thenComparingInt(problem -> KINDS.indexOf(problem.kind()))
          .thenComparing(problem -> problem.health().isAny(EFFECTS))
          .thenComparing(Problem::name);

  private StatusViews() {}

  /**
   * Returns the status.
   *
   * @param health the conditions; their state is empty if this manager could not load it
   * @param routes the conditions of the routes in the same state
   * @param hasQuorum whether the leader has confirmed the state
   * @param alarms the manager alarms known to this manager
   */
  public static StatusView of(
      ClusterHealth health,
      RouteHealth routes,
      boolean hasQuorum,
      List<ManagerAlarm> alarms,
      NodeChecks checks) {
    ClusterState state = health.state();
    List<Problem> nodes = nodes(health, alarms);
    Map<String, HealthView> stackFindings = findingsByStack(state, checks);
    Stream<HealthView> stacks =
        state
            .resources(Kind.STACK)
            .map(Stack.class::cast)
            .filter(stack -> !stack.isRemoving())
            .map(stack -> stackFindings.getOrDefault(stack.meta().name(), health.of(stack)));
    Quorum quorum = quorum(state, hasQuorum, alarms);
    List<Problem> problems = problems(health, routes, hasQuorum, alarms, checks.problems());
    int listed = Math.min(problems.size(), StatusView.MAX_PROBLEMS);
    return new StatusView(
        problems.isEmpty() ? HealthView.HEALTHY : problems.getFirst().health().state(),
        quorum,
        count(withFindings(nodes, checks)),
        count(stacks),
        count(withFindings(services(health), checks)),
        problems.subList(0, listed),
        problems.size() - listed,
        StatusWarnings.of(health, checks),
        checks.fullestDisk().orElse(null),
        checks.firstToExpire().orElse(null),
        Math.max(0, nodes.size() - checks.reports().size()),
        new FloatingAddressViews(health, hasQuorum).summaries());
  }

  /**
   * Returns everything that is not healthy, worst first. Each degraded entry also causes an alert.
   *
   * @param findings the problems of the {@link NodeChecks}
   */
  public static List<Problem> problems(
      ClusterHealth health,
      RouteHealth routes,
      boolean hasQuorum,
      List<ManagerAlarm> alarms,
      List<Problem> findings) {
    ClusterState state = health.state();
    return Stream.of(
            quorumProblem(health, quorum(state, hasQuorum, alarms), alarms),
            nodes(health, alarms),
            findings,
            RotationProblems.of(state, health.now()),
            OTHER_KINDS.stream()
                // Without a quorum, an address may have moved since the last report.
                .filter(kind -> hasQuorum || kind != Kind.FLOATINGADDRESS)
                .flatMap(state::resources)
                .map(object -> entry(object, health.ofObject(object)))
                .toList(),
            services(health),
            standbys(health),
            routeProblems(routes))
        .flatMap(List::stream)
        .filter(problem -> !problem.health().is(HealthView.HEALTHY))
        .map(StatusViews::withDefaultRemedy)
        .sorted(WORST_FIRST)
        .toList();
  }

  private static List<Problem> nodes(ClusterHealth health, List<ManagerAlarm> alarms) {
    return health.state().nodes().map(node -> entry(node, health.of(node, alarms))).toList();
  }

  private static List<Problem> services(ClusterHealth health) {
    ClusterState state = health.state();
    List<Volume> lostVolumes =
        state
            .volumes()
            .filter(Volume::isMissingOrOutdated)
            .sorted(Comparator.comparing(Volume::name))
            .toList();
    return state
        .activeServices()
        .map(service -> {
          HealthView condition = health.of(service);
          return entry(
              service,
              lostVolume(state, lostVolumes, service)
                  .filter(_ -> condition.is(HealthView.HEALTHY))
                  .orElseGet(() -> withRemedy(state, service, condition)));
        })
        .toList();
  }

  /** Returns the condition of each object, or the problem that a check found with it. */
  private static Stream<HealthView> withFindings(List<Problem> objects, NodeChecks checks) {
    Map<String, HealthView> findings = new HashMap<>();
    checks
        .problems()
        .forEach(problem -> findings.put(problem.kind() + problem.id(), problem.health()));
    return objects.stream().map(it -> findings.getOrDefault(it.kind() + it.id(), it.health()));
  }

  /** Returns a problem that a check found with one of each stack's services, by stack name. */
  private static Map<String, HealthView> findingsByStack(ClusterState state, NodeChecks checks) {
    Map<String, HealthView> findings = new HashMap<>();
    checks.problems().stream()
        .filter(problem -> problem.kind().equals("service"))
        .forEach(problem ->
            state
                .serviceByName(problem.name())
                .ifPresent(
                    service -> findings.put(ClusterHealth.stackName(service), problem.health())));
    return findings;
  }

  /** Returns the condition of each standby, under the name of its first volume. */
  private static List<Problem> standbys(ClusterHealth health) {
    return Standbys.groups(health.state()).stream()
        .map(group ->
            entry(
                group.volumes().getFirst(),
                new StandbyHealth(health.state(), group).at(health.now())))
        .toList();
  }

  private static List<Problem> routeProblems(RouteHealth health) {
    List<Problem> problems = new ArrayList<>();
    for (ServiceRoute entry : health.state().routes()) {
      RouteCondition condition = health.of(entry);
      if (condition.needsAttention()) {
        String name = entry.route().name();
        problems.add(new Problem("route", name, name, condition.asProblem(entry)));
      }
    }
    return problems;
  }

  /**
   * Returns the condition of a service that mounts a lost volume. An idle job or a service without
   * replicas has no waiting task that would reveal the loss.
   */
  private static Optional<HealthView> lostVolume(
      ClusterState state, List<Volume> lostVolumes, Service service) {
    return lostVolumes.stream()
        .filter(volume ->
            VolumeUse.isMountedBy(
                service.id(), state.spec(service.id()).orElseThrow(), volume.name()))
        .flatMap(volume ->
            VolumeRecovery.findDataProblem(state, volume).stream()
                .map(reason ->
                    HealthView.degraded(
                            HealthReason.VOLUME_UNAVAILABLE, reason, volume.meta().updatedAt())
                        .withPrefix("a new task would be ")
                        .withDefaultRemedy(Kind.VOLUME, volume.name())))
        .findFirst();
  }

  /**
   * Adds the command that ends the condition of a failed update, which does not end automatically.
   * A stack from Git is not rolled back, because its source's condition names the remedy.
   */
  private static HealthView withRemedy(ClusterState state, Service service, HealthView health) {
    Optional<Stack> stack = state.stackByName(ClusterHealth.stackName(service));
    String remedy =
        switch (health.knownReason()) {
          case UPDATE_PAUSED, ROLLBACK_PAUSED ->
              "; to retry, run 'skep service update %s'".formatted(service.meta().name());
          case ROLLED_BACK ->
              stack
                  .filter(owner -> state.gitSourceOf(owner).isEmpty())
                  .map(owner ->
                      "; deploy a fix, or keep the previous version and revert the rest of the stack too with 'skep stack rollback %s'"
                          .formatted(owner.meta().name()))
                  .orElse("");
          default -> "";
        };
    return health.withSuffix(remedy);
  }

  /** Completes the findings of the checks. The conditions of objects already have a remedy. */
  private static Problem withDefaultRemedy(Problem problem) {
    Kind kind =
        switch (problem.kind()) {
          case "node", "certificate" -> Kind.NODE;
          case "service" -> Kind.SERVICE;
          default -> Kind.CLUSTER;
        };
    return new Problem(
        problem.kind(),
        problem.id(),
        problem.name(),
        problem.health().withDefaultRemedy(kind, problem.name()));
  }

  private static Problem entry(Resource object, HealthView health) {
    return new Problem(
        object.kind().displayName(), object.id().toString(), object.meta().name(), health);
  }

  private static Counts count(Stream<HealthView> conditions) {
    List<String> states = conditions.map(HealthView::state).toList();
    return new Counts(
        Collections.frequency(states, HealthView.HEALTHY),
        Collections.frequency(states, HealthView.PROGRESSING),
        Collections.frequency(states, HealthView.DEGRADED));
  }

  private static List<Node> managers(ClusterState state) {
    return state.nodes().filter(node -> node.manager() != null).toList();
  }

  private static Quorum quorum(ClusterState state, boolean available, List<ManagerAlarm> alarms) {
    int managers = managers(state).size();
    if (!available) {
      return new Quorum(false, managers, 0, 0, "");
    }
    int reachable = managers - unavailableManagers(state, alarms).size();
    String leader = state.leader().flatMap(state::node).map(n -> n.meta().name()).orElse("");
    return new Quorum(
        true, managers, reachable, Math.max(0, reachable - (managers / 2 + 1)), leader);
  }

  private static List<Node> unavailableManagers(ClusterState state, List<ManagerAlarm> alarms) {
    return managers(state).stream()
        .filter(node ->
            alarms.stream().anyMatch(alarm -> alarm.manager().equals(node.id()))
                || (Objects.equals(Objects.requireNonNull(node.manager()).reachable(), false)
                    && !state.leader().equals(Optional.of(node.id()))))
        .toList();
  }

  private static List<Problem> quorumProblem(
      ClusterHealth health, Quorum quorum, List<ManagerAlarm> alarms) {
    ClusterState state = health.state();
    Optional<HealthView> condition =
        quorum.available()
            ? unavailableManagers(state, alarms).stream()
                .filter(_ -> quorum.margin() == 0)
                .map(node -> health.of(node, alarms).since())
                .max(Comparator.naturalOrder())
                .map(since ->
                    HealthView.degraded(
                        HealthReason.QUORUM_AT_RISK,
                        "the cluster loses its quorum if another manager fails",
                        since))
            : Optional.of(noQuorum(health));
    String id = state.cluster().map(cluster -> cluster.id().toString()).orElse("");
    return condition.map(found -> new Problem("cluster", id, Cluster.NAME, found)).stream()
        .toList();
  }

  private static HealthView noQuorum(ClusterHealth health) {
    List<String> managers =
        managers(health.state()).stream().map(node -> node.meta().name()).sorted().toList();
    String required =
        managers.isEmpty()
            ? "more than half of the managers"
            : "at least %d of the managers %s"
                .formatted(managers.size() / 2 + 1, String.join(", ", managers));
    return HealthView.degraded(
        HealthReason.NO_QUORUM,
        required
            + " must be online and healthy; until then, nothing can be changed, and tasks keep running"
            + SingletonFence.describeHolders(health.state(), IsolationPolicy.MAX_LEASE)
                .map(", except for singletons (%s), which stop when their lease expires"::formatted)
                .orElse(""),
        managers.isEmpty() ? health.now() : health.state().time());
  }
}
