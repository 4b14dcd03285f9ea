package dev.skep.controllers.alert;

import dev.skep.api.model.AlertState.Cause;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.StackDependency;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A cause and the degraded conditions that it explains.
 *
 * @param cause the cause, without a history
 * @param problems the conditions, starting with the one that a message describes
 * @param planned whether the cause is maintenance that stops no service
 */
record ProblemGroup(Cause cause, List<Problem> problems, boolean planned) {
  /** The reasons that usually have a separate cause in each application. */
  private static final Set<HealthReason> APPLICATION_REASONS =
      Set.of(
          HealthReason.REQUESTS_FAILING,
          HealthReason.CRASH_LOOP,
          HealthReason.NOT_READY,
          HealthReason.DEPENDENCY_FAILED,
          HealthReason.ROLLED_BACK,
          HealthReason.UPDATE_PAUSED);

  /** The number of services from which such a reason suggests a common cause. */
  private static final int MIN_COMMON_FAILURES = 5;

  /** Groups all degraded conditions. Node outages come first. */
  static List<ProblemGroup> all(ProblemIndex index) {
    if (index.degraded().isEmpty()) {
      return List.of();
    }
    List<ProblemGroup> groups = new ArrayList<>();
    Set<Problem> remaining = new LinkedHashSet<>(index.degraded());
    for (NodeOutage outage : NodeOutage.all(index)) {
      List<Problem> effects =
          remaining.stream()
              .filter(outage::explains)
              .sorted(Comparator.comparing(it -> !it.kind().equals("node")))
              .toList();
      if (!effects.isEmpty()) {
        effects.forEach(remaining::remove);
        Node node = outage.node();
        groups.add(
            new ProblemGroup(
                newCause(
                    "node", node.id().toString(), node.meta().name(), HealthReason.DOWN.wireName()),
                effects,
                outage.isPlanned() && !outage.stopsService()));
      }
    }
    Map<Cause, Set<Problem>> others = new LinkedHashMap<>();
    for (Problem problem : remaining) {
      Problem root =
          findCauses(index, problem).filter(remaining::contains).findFirst().orElse(problem);
      Cause cause = newCause(root.kind(), root.id(), root.name(), root.health().reason());
      others.computeIfAbsent(cause, _ -> new LinkedHashSet<>(List.of(root))).add(problem);
    }
    others.forEach(
        (cause, problems) -> groups.add(new ProblemGroup(cause, List.copyOf(problems), false)));
    return groups;
  }

  /**
   * Returns the problems that a problem only repeats. An effect that is worse than its cause is
   * reported separately.
   */
  private static Stream<Problem> findCauses(ProblemIndex index, Problem problem) {
    HealthView health = problem.health();
    if (health.is(HealthReason.QUORUM_AT_RISK)) {
      return index.degraded().stream()
          .filter(it ->
              it.health().is(HealthReason.MANAGER_UNREACHABLE)
                  || it.health().is(HealthReason.MANAGER_ALARM));
    } else if (isRouteOfFailingService(problem)) {
      return index.owner(problem).stream()
          .flatMap(service -> index.of(ProblemIndex.key(service)).stream())
          .filter(it ->
              it.health().is(HealthReason.CRASH_LOOP)
                  || it.health().is(HealthReason.REQUESTS_FAILING));
    }
    return Stream.empty();
  }

  private static boolean isRouteOfFailingService(Problem problem) {
    return problem.kind().equals(ProblemIndex.ROUTE)
        && problem
            .health()
            .isAny(List.of(HealthReason.SERVICE_UNAVAILABLE, HealthReason.REQUESTS_FAILING));
  }

  static Cause newCause(String kind, String id, String name, String reason) {
    return new Cause(kind, id, name, reason, "", AlertTimers.NEW, List.of());
  }

  /** Returns the identity of a cause, which consists of its object and its reason. */
  static String key(Cause cause) {
    return ProblemIndex.key(cause) + "/" + cause.reason();
  }

  String key() {
    return key(cause);
  }

  boolean isNodeOutage() {
    return cause.reason().equals(HealthReason.DOWN.wireName());
  }

  /**
   * Returns the problems that the cause explains. Each of them can conceal another problem of its
   * object.
   */
  List<Problem> effects() {
    return isNodeOutage() ? problems : problems.subList(1, problems.size());
  }

  /**
   * Returns what relates this cause to others. Causes that begin together and share a tag share an
   * alert.
   */
  Set<String> tags(ProblemIndex index) {
    Set<String> tags = new HashSet<>(Set.of(key()));
    if (!APPLICATION_REASONS.contains(problems.getFirst().health().knownReason())
        || isNodeOutage()
        || index.countServices(cause.reason()) >= MIN_COMMON_FAILURES) {
      tags.add(cause.reason());
    }
    index
        .owner(cause.kind(), cause.id())
        .ifPresent(owner -> {
          tags.add(ProblemIndex.key(owner));
          index.stacks(owner).forEach(stack -> tags.add("stack/" + stack));
        });
    switch (problems.getFirst().health().knownReason()) {
      case DEPENDENCY_FAILED ->
          index.owner(cause.kind(), cause.id()).stream()
              .flatMap(owner -> index.state().spec(owner.id()).stream())
              .flatMap(StackDependency::of)
              .forEach(dependency -> tags.add("stack/" + dependency.stack()));
      case DISK_FULL -> tags.add(HealthReason.DISK_PRESSURE.wireName());
      case PROXY_UNAVAILABLE, PROXY_DEGRADED, HOLDER_DEGRADED ->
          index
              .state()
              .serviceByName(ProxyService.NAME)
              .map(ProblemIndex::key)
              .ifPresent(tags::add);
      default -> {}
    }
    return tags;
  }
}
