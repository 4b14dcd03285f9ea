package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the services that would stay on a lost node although a service that depends on them fails
 * over. It follows the required dependencies within and between stacks.
 */
public final class FailoverDependencies {
  private final ClusterState state;
  private final Map<String, Member> services = new TreeMap<>();

  /** A service, and the volumes that its first slot pins. */
  private record Member(Id id, ServiceSpec spec, List<VolumeUse> pins) {}

  private FailoverDependencies(ClusterState state, Map<Id, ServiceSpec> specs) {
    this.state = state;
    specs.forEach((id, spec) -> {
      List<VolumeUse> pins =
          VolumeUse.of(id, spec, spec.mode(), 1).stream().filter(VolumeUse::pins).toList();
      services.put(spec.name(), new Member(id, spec, pins));
    });
  }

  /** Returns one warning for each such service in the current state. */
  public static List<String> warnings(ClusterState state) {
    return state.standbyServices().findAny().isEmpty()
        ? List.of()
        : warnings(state, BackupCoverage.servicesOf(state));
  }

  /**
   * Returns one warning for each such service, sorted by its name.
   *
   * @param specs the specs of all services by ID. They can be newer than those in the state.
   */
  public static List<String> warnings(ClusterState state, Map<Id, ServiceSpec> specs) {
    return new FailoverDependencies(state, specs).check();
  }

  private List<String> check() {
    Map<String, String> warnings = new TreeMap<>();
    // An automatic failover needs more from its dependencies, so its warnings take precedence.
    services.values().stream()
        .filter(it -> it.spec.standby() != null)
        .sorted(Comparator.comparing(it -> !isAutomatic(it)))
        .forEachOrdered(dependent -> {
          for (Member needed : reachable(dependent, this::dependencies)) {
            if (!needed.equals(dependent) && !awaitsCompletion(needed)) {
              findObstacle(needed, isAutomatic(dependent))
                  .ifPresent(obstacle ->
                      warnings.putIfAbsent(
                          needed.spec.name(),
                          "service %s can fail over, but depends on service %s, which %s"
                              .formatted(dependent.spec.name(), needed.spec.name(), obstacle)));
            }
          }
        });
    return List.copyOf(warnings.values());
  }

  private static boolean isAutomatic(Member service) {
    return service.spec.standby() != null
        && service.spec.standby().failover() == StandbySpec.Failover.AUTOMATIC;
  }

  /** Returns a service, followed by those that are linked to it directly or not. */
  private static List<Member> reachable(Member start, Function<Member, Stream<Member>> links) {
    List<Member> found = new ArrayList<>(List.of(start));
    for (int index = 0; index < found.size(); index++) {
      found.addAll(
          links
              .apply(found.get(index))
              .filter(next -> found.stream().noneMatch(it -> it.id.equals(next.id)))
              .distinct()
              .toList());
    }
    return found;
  }

  private Stream<Member> dependencies(Member service) {
    return Stream.concat(
        service.spec.dependencies().stream()
            .filter(Dependency::required)
            .flatMap(it -> Stream.ofNullable(services.get(it.service()))),
        StackDependency.of(service.spec)
            .flatMap(stack -> services.values().stream().filter(it -> stack.selects(it.spec))));
  }

  /** Returns whether others wait for a service to exit, so that they do not need it afterward. */
  private boolean awaitsCompletion(Member service) {
    return services.values().stream()
        .flatMap(it -> it.spec.dependencies().stream())
        .anyMatch(it ->
            it.service().equals(service.spec.name())
                && it.condition() == Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY);
  }

  /** Returns why the loss of one node stops a service, and the choices. */
  private Optional<String> findObstacle(Member service, boolean automatic) {
    long replicas = service.spec.replicas().orElse(0);
    List<DataMount> hostPaths = TaskData.keptHostPaths(state, service.id, service.spec);
    if (replicas == 1 && !hostPaths.isEmpty()) {
      DataMount mount = hostPaths.getFirst();
      return Optional.of(
          "stays on the node that has %s; keep those files in a named volume with 'x-skep.standby', or %s"
              .formatted(mount.source(), disposableAdvice(mount.target())));
    }
    // Replicas that have their own volumes do not all depend on one node.
    Optional<VolumeUse> pinned =
        service.pins.stream()
            .filter(use -> replicas == 1 || (replicas > 1 && use.scope() != VolumeUse.Scope.SLOT))
            .findFirst();
    if (pinned.isEmpty()) {
      return Optional.empty();
    }
    // The standby of one service also covers the services that share a volume with it.
    List<Member> standbys =
        reachable(service, this::sharers).stream().filter(it -> it.spec.standby() != null).toList();
    if (standbys.isEmpty()) {
      String name = pinned.get().name();
      String path =
          VolumeUse.mountsOf(service.id, service.spec, name).findFirst().orElseThrow().target();
      return Optional.of(
          "stays on the node that has volume %s; give it an 'x-skep.standby', or %s"
              .formatted(name, disposableAdvice(path)));
    }
    return standbys.stream()
        .filter(it -> automatic && !isAutomatic(it))
        .findFirst()
        .map(it ->
            "fails over only on request; set 'failover: automatic' in the 'x-skep.standby' of "
                + it.spec.name());
  }

  private Stream<Member> sharers(Member service) {
    List<String> names = service.pins.stream().map(VolumeUse::name).toList();
    return services.values().stream()
        .filter(it -> it.pins.stream().anyMatch(use -> names.contains(use.name())));
  }

  /** Returns the advice for data that need not be kept, worded to follow "or". */
  static String disposableAdvice(String path) {
    return "if it can start empty, as a cache can, set 'x-skep.data: {%s: disposable}'"
        .formatted(path);
  }
}
