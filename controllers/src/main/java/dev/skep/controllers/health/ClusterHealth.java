package dev.skep.controllers.health;

import dev.skep.api.Id;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.wire.rest.HealthView;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The health conditions of one cluster state at one point in time. Results are computed on demand
 * and cached, so use one instance for all objects of a response. Not thread-safe.
 */
public final class ClusterHealth {
  /** Maximum time after the last commit at which a task can become stable. */
  public static final Duration MAX_SETTLE_TIME = Duration.ofMinutes(2);

  /** Maximum length of a {@code depends_on} chain through which a failure is propagated. */
  private static final int MAX_DEPENDENCY_DEPTH = 32;

  private final ClusterState state;
  private final Instant now;
  private final Map<Id, HealthView> services = new HashMap<>();
  private int dependencyDepth;
  private @Nullable Map<String, List<Service>> servicesByStack;
  private @Nullable PortConflicts portConflicts;
  private @Nullable NodeHealth nodes;

  public ClusterHealth(ClusterState state, Instant now) {
    this.state = state;
    this.now = now;
  }

  public ClusterState state() {
    return state;
  }

  public Instant now() {
    return now;
  }

  /** Returns the condition of a service, including what the clients of its routes get. */
  public HealthView of(Service service) {
    HealthView tasks = ofTasks(service);
    return new RequestHealth(state, service)
        .condition()
        .filter(requests -> HealthView.WORST_FIRST.compare(requests, tasks) < 0)
        .map(requests -> complete(service, requests))
        .orElse(tasks);
  }

  /**
   * Returns the condition of a service without regard to its requests. Use it for every decision
   * about other objects, because any client can cause failing requests.
   */
  public HealthView ofTasks(Service service) {
    @Nullable HealthView health = services.get(service.id());
    if (health == null) {
      health = complete(service, new ServiceHealth(this, service).evaluate());
      services.put(service.id(), health);
    }
    return health;
  }

  /**
   * Returns whether a job or service has failed, and its restart policy allows no more attempts.
   */
  public boolean hasExhaustedRestarts(Service service) {
    return service.jobHistory() == null
        && of(service).isAny(List.of(HealthReason.JOB_FAILED, HealthReason.TASK_FAILED));
  }

  /** Returns the condition of a stack, which is that of its least healthy service. */
  public HealthView of(Stack stack) {
    List<Service> members = servicesOf(stack);
    List<Service> unhealthy =
        members.stream().filter(service -> !of(service).is(HealthView.HEALTHY)).toList();
    if (unhealthy.isEmpty()) {
      Instant since =
          members.stream()
              .map(service -> of(service).since())
              .max(Comparator.naturalOrder())
              .orElse(stack.meta().updatedAt());
      String message = "%1$d/%1$d services are healthy".formatted(members.size());
      return HealthView.healthy(HealthReason.SERVICES_HEALTHY, message, since)
          .withWarnings(warningsOf(members));
    }
    // Prefer the cause of a failure to the services that wait for it.
    Service worst =
        Collections.min(
            unhealthy,
            Comparator.comparing((Service service) -> of(service), HealthView.WORST_FIRST)
                .thenComparing(service -> ServiceHealth.awaitsDependency(of(service)))
                .thenComparing(service -> service.meta().name()));
    String others = unhealthy.size() == 1 ? "" : " (and " + (unhealthy.size() - 1) + " more)";
    return of(worst).withPrefix(worst.meta().name() + others + ": ");
  }

  /**
   * Returns the condition of a node.
   *
   * @param alarms the manager alarms known to this manager
   */
  public HealthView of(Node node, List<ManagerAlarm> alarms) {
    if (nodes == null) {
      nodes = new NodeHealth(state, now);
    }
    return complete(node, nodes.evaluate(node, alarms));
  }

  /** Returns the condition of a Git source. */
  public HealthView of(GitSource source) {
    return complete(source, SourceHealth.of(this, source));
  }

  /** Returns the condition of a backup. */
  public HealthView of(ScheduledBackup backup) {
    return complete(backup, BackupHealth.of(state, backup));
  }

  /** Returns the condition of a floating address. It is valid only if the cluster has a quorum. */
  public HealthView of(FloatingAddress address) {
    return complete(address, new FloatingAddressHealth(state, address).at(now));
  }

  /** Applies the rules that all kinds share. */
  private HealthView complete(Resource object, HealthView health) {
    return new ProgressDeadline(this)
        .apply(object, health)
        .withDefaultRemedy(object.kind(), object.meta().name());
  }

  /**
   * Returns the condition of a service, or of an object whose {@linkplain ManifestKind#hasHealth
   * kind has one}. The condition of a node does not include manager alarms.
   *
   * @throws IllegalArgumentException if the object has no condition
   */
  public HealthView ofObject(Resource object) {
    return switch (object) {
      case Service service -> of(service);
      case Stack stack -> of(stack);
      case Node node -> of(node, List.of());
      case GitSource source -> of(source);
      case ScheduledBackup backup -> of(backup);
      case FloatingAddress address -> of(address);
      default -> throw new IllegalArgumentException(object.kind() + " has no health condition");
    };
  }

  /** Returns the sorted warnings of some services. */
  List<String> warningsOf(List<Service> members) {
    return members.stream().flatMap(service -> of(service).warnings().stream()).sorted().toList();
  }

  /** Returns the services of a stack, excluding those that are being removed. */
  public List<Service> servicesOf(Stack stack) {
    if (servicesByStack == null) {
      servicesByStack =
          state.activeServices().collect(Collectors.groupingBy(ClusterHealth::stackName));
    }
    return servicesByStack.getOrDefault(stack.meta().name(), List.of());
  }

  /** Returns the name of a service's stack, or an empty string if it has none. */
  public static String stackName(Service service) {
    return service.meta().labels().getOrDefault(Stack.NAMESPACE_LABEL, "");
  }

  /** Returns the condition of a dependency, or empty if the chain is circular or too long. */
  Optional<HealthView> ofDependency(Service service) {
    if (dependencyDepth == MAX_DEPENDENCY_DEPTH) {
      return Optional.empty();
    }
    dependencyDepth++;
    HealthView health = ofTasks(service);
    dependencyDepth--;
    return Optional.of(health);
  }

  PortConflicts portConflicts() {
    if (portConflicts == null) {
      portConflicts = new PortConflicts(state);
    }
    return portConflicts;
  }
}
