package dev.skep.admission.gitsync;

import dev.skep.admission.decision.ObjectChange;
import dev.skep.api.Id;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RegressionCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Selects the services that determine the outcome of a commit, as the IDs of their applied
 * revisions. A service that was already failing for a reason other than an earlier commit is not
 * among them, so that it does not fail every commit.
 */
final class CommitServices {
  private final ClusterState state;
  private final List<Id> awaited = new ArrayList<>();
  private final List<Id> monitored = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<ServiceSpec> changedSpecs = new ArrayList<>();

  /**
   * Sorts the services of a commit.
   *
   * @param health the conditions before the commit
   * @param changes the commit's objects, including the unchanged ones
   * @param written the objects that the commit's transaction writes
   */
  CommitServices(
      ClusterHealth health,
      GitSource source,
      List<ObjectChange> changes,
      Map<ObjectName, Resource> written) {
    state = health.state();
    boolean first = source.lastApplied().isEmpty();
    boolean changesCluster = changes.stream().anyMatch(ObjectChange::isChange);
    Set<Id> unresolved = inherited(source, GitSync::services);
    Set<Id> stillMonitored = inherited(source, GitSync::monitored);
    Map<String, Id> applied = appliedRevisions(changes, written);
    for (ObjectChange change : changes) {
      if (change.kind() != Kind.SERVICE) {
        continue;
      }
      Optional<Service> before = state.serviceByName(change.name());
      if (change.isChange()) {
        before.flatMap(service -> state.spec(service.id())).ifPresent(changedSpecs::add);
      }
      if (change.action() == ObjectChange.Action.REMOVED) {
        continue;
      }
      Service service =
          written.get(new ObjectName(Kind.SERVICE, change.name())) instanceof Service updated
              ? updated
              : before.orElseThrow();
      Id revision = applied.getOrDefault(change.name(), service.revision());
      // Failing requests concern only the commits that can fix them.
      boolean excused =
          changesCluster
              && !change.isChange()
              && health.of(service).is(HealthReason.REQUESTS_FAILING)
              && health.ofTasks(service).is(HealthView.HEALTHY)
              && !written.containsKey(new ObjectName(Kind.STACK, ClusterHealth.stackName(service)));
      if (change.isChange() || first || (unresolved.contains(service.id()) && !excused)) {
        awaited.add(revision);
      } else if (stillMonitored.contains(service.id())) {
        monitored.add(revision);
      } else if (health.of(service).is(HealthView.DEGRADED)) {
        warnings.add(
            "warning: service %s was already degraded: %s"
                .formatted(change.name(), health.of(service).message()));
      } else if (changesCluster && canBreak(health, service)) {
        monitored.add(revision);
      }
    }
  }

  private boolean canBreak(ClusterHealth health, Service service) {
    return health.ofTasks(service).is(HealthView.HEALTHY)
        && !state.spec(service.id()).orElseThrow().isJob();
  }

  /** Returns the IDs of the services that the previous commit was still following. */
  private Set<Id> inherited(GitSource source, Function<GitSync, List<Id>> revisions) {
    return source
        .lastApplied()
        .filter(sync -> !sync.isWatched())
        .map(revisions)
        .orElse(List.of())
        .stream()
        .flatMap(id -> state.serviceRevision(id).stream())
        .map(ServiceRevision::service)
        .collect(Collectors.toSet());
  }

  /** Returns the service revisions that the stacks record, which are retained with them. */
  private Map<String, Id> appliedRevisions(
      List<ObjectChange> changes, Map<ObjectName, Resource> written) {
    Map<String, Id> applied = new HashMap<>();
    changes.stream()
        .filter(change -> change.kind() == Kind.STACK)
        .filter(change -> change.action() != ObjectChange.Action.REMOVED)
        .map(change ->
            written.get(new ObjectName(Kind.STACK, change.name())) instanceof Stack stack
                ? Optional.of(stack)
                : state.stackByName(change.name()))
        .flatMap(stack -> stack.flatMap(Stack::current).stream())
        .forEach(revision -> applied.putAll(revision.services()));
    return applied;
  }

  /** Returns the services that the commit changes, and those that the previous one waited for. */
  List<Id> awaited() {
    return awaited;
  }

  /** Returns the other services that were healthy, which the commit must not break. */
  List<Id> monitored() {
    return monitored;
  }

  /** Returns how long the monitored services must remain healthy after the rollout. */
  Duration monitor() {
    return monitored.stream()
        .flatMap(id -> state.serviceRevision(id).stream())
        .map(revision -> RegressionCheck.monitorPeriod(revision.spec(), changedSpecs))
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  /** Returns a line for each degraded service that does not determine the outcome. */
  List<String> warnings() {
    return warnings;
  }
}
