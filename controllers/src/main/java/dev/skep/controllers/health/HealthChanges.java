package dev.skep.controllers.health;

import dev.skep.api.Id;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.Dependents;
import dev.skep.controllers.slots.RestartRule;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds the objects whose conditions may have changed, so that a feed can send only those. */
public final class HealthChanges {
  private final ClusterHealth health;
  private final ClusterState state;
  private final Set<Id> services = new LinkedHashSet<>();
  private final Set<String> stacks = new LinkedHashSet<>();
  private final Set<Id> nodes = new LinkedHashSet<>();
  private boolean nodeStatusChanged;

  private HealthChanges(ClusterHealth health) {
    this.health = health;
    this.state = health.state();
  }

  /**
   * Returns the current conditions of the affected services, stacks and nodes.
   *
   * @param health the conditions after the changes
   * @param changes the changes; an update whose old and new values are equal can be any change
   * @param previous the time at which the conditions were last evaluated
   */
  public static List<Map.Entry<Resource, HealthView>> of(
      ClusterHealth health, List<Change> changes, Instant previous) {
    HealthChanges affected = new HealthChanges(health);
    changes.forEach(affected::add);
    affected.addNodeDependentServices();
    affected.addSettledSince(previous);
    affected.addOverdueSince(previous);
    return affected.conditions();
  }

  private void add(Change change) {
    switch (change.resource()) {
      case Task task -> {
        addService(task.service());
        Optional.ofNullable(task.node())
            .flatMap(state::node)
            .filter(node -> node.availability() == Node.Availability.DRAIN)
            .ifPresent(node -> nodes.add(node.id()));
      }
      case Service service -> addService(service);
      case Stack stack -> addRolledBackServices(stack);
      case GitSource _ -> Dependents.affectedBy(change, state).forEach(this::addService);
      case Node node -> addNode(node, change);
      case null, default -> {
        if (change instanceof Change.WaitReasonChanged(_, Id id, _)) {
          addService(state.task(id).map(Task::service).orElse(id));
        }
      }
    }
  }

  /** An apply can clear the reason {@code RolledBack} without changing the service. */
  private void addRolledBackServices(Stack stack) {
    stack.current().stream()
        .flatMap(applied -> applied.services().values().stream())
        .flatMap(id -> state.serviceRevision(id).stream())
        .filter(revision -> revision.cause().failure())
        .forEach(revision -> addService(revision.service()));
  }

  private void addNode(Node node, Change change) {
    nodes.add(node.id());
    boolean irrelevant =
        change instanceof Change.Updated(Node before, Node after)
            && !before.equals(after)
            && !NodeEligibility.isAffectedBy(before, after)
            && before.status().equals(after.status())
            && before.description().reachedOpenFileLimit()
                == after.description().reachedOpenFileLimit()
            && before
                .description()
                .conflictingPorts()
                .equals(after.description().conflictingPorts());
    if (!irrelevant) {
      nodeStatusChanged = true;
      state.tasksOnNode(node.id()).forEach(task -> addService(task.service()));
    }
  }

  /** Adds the services that involve every node: global ones, and those with published ports. */
  private void addNodeDependentServices() {
    if (nodeStatusChanged) {
      for (Service service : state.activeServices().toList()) {
        ServiceSpec spec = state.spec(service.id()).orElseThrow();
        if (spec.mode() instanceof Mode.Global
            || spec.mode() instanceof Mode.GlobalJob
            || !spec.endpoint().ports().isEmpty()) {
          addService(service);
        }
      }
    }
  }

  /** Returns whether progress deadlines are checked again, which happens once a minute. */
  public static boolean checksDeadlines(Instant previous, Instant now) {
    return previous.isBefore(now.truncatedTo(ChronoUnit.MINUTES));
  }

  /** Adds the objects that have missed a progress deadline, which happens without a commit. */
  private void addOverdueSince(Instant previous) {
    if (checksDeadlines(previous, health.now())) {
      List<HealthReason> overdue = List.of(HealthReason.STALLED, HealthReason.PROMOTION_REQUIRED);
      state.services().filter(it -> health.of(it).isAny(overdue)).forEach(this::addService);
      state
          .nodes()
          .filter(it -> health.ofObject(it).isAny(overdue))
          .map(Node::id)
          .forEach(nodes::add);
    }
  }

  /** Adds the services whose tasks have become stable, which happens without a commit. */
  private void addSettledSince(Instant previous) {
    if (previous.equals(health.now())) {
      return;
    }
    ClusterHealth before = new ClusterHealth(state, previous);
    mayHaveSettledSince(previous).stream()
        .flatMap(id -> state.service(id).stream())
        .filter(service -> !before.of(service).equals(health.of(service)))
        .forEach(this::addService);
  }

  /**
   * Returns the services that can have a task that became stable. This runs every second, so it
   * avoids evaluating every service that has recently started a task. A task becomes stable at the
   * end of its monitor period, or later only if it follows failures.
   */
  private Set<Id> mayHaveSettledSince(Instant previous) {
    Instant oldest = previous.minus(ClusterHealth.MAX_SETTLE_TIME);
    Map<Id, Duration> monitorOfStarted = new HashMap<>();
    Set<Id> failed = new HashSet<>();
    Set<Id> candidates = new LinkedHashSet<>();
    state
        .tasks()
        .forEach(task -> {
          if (task.precedingFailures() > 0 || RestartRule.terminatedOnItsOwn(task)) {
            failed.add(task.service());
          }
          if (task.state() == TaskState.RUNNING && task.status().at().isAfter(oldest)) {
            Duration monitor = monitorOfStarted.computeIfAbsent(task.service(), this::monitor);
            Instant end = FailureSeries.afterRunning(task, monitor);
            if (end.isAfter(previous) && !end.isAfter(health.now())) {
              candidates.add(task.service());
            }
          }
        });
    failed.stream().filter(monitorOfStarted::containsKey).forEach(candidates::add);
    return candidates;
  }

  private Duration monitor(Id service) {
    return state.spec(service).map(spec -> spec.update().monitor()).orElse(Duration.ZERO);
  }

  private void addService(Id id) {
    state.service(id).ifPresent(this::addService);
  }

  /** Adds a service, its stack, and all services that depend on it directly or indirectly. */
  private void addService(Service service) {
    if (services.contains(service.id())) {
      return;
    }
    Deque<Service> pending = new ArrayDeque<>(List.of(service));
    while (!pending.isEmpty()) {
      Service next = pending.remove();
      if (services.add(next.id())) {
        stacks.add(ClusterHealth.stackName(next));
        pending.addAll(state.allDependents(next));
      }
    }
  }

  private List<Map.Entry<Resource, HealthView>> conditions() {
    List<Map.Entry<Resource, HealthView>> conditions = new ArrayList<>();
    services.stream()
        .flatMap(id -> state.service(id).stream())
        .forEach(service -> conditions.add(Map.entry(service, health.of(service))));
    stacks.stream()
        .flatMap(name -> state.stackByName(name).stream())
        .filter(stack -> !stack.isRemoving())
        .forEach(stack -> conditions.add(Map.entry(stack, health.of(stack))));
    nodes.stream()
        .flatMap(id -> state.node(id).stream())
        .forEach(node -> conditions.add(Map.entry(node, health.of(node, List.of()))));
    return conditions;
  }
}
