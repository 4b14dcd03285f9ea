package dev.skep.controllers.health;

import static dev.skep.api.wire.rest.HealthView.degraded;
import static dev.skep.api.wire.rest.HealthView.healthy;
import static dev.skep.api.wire.rest.HealthView.progressing;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the conditions of nodes. */
final class NodeHealth {
  private final ClusterState state;
  private final BudgetForecast budgets;

  /** The time of each node's latest event. A node does not store when its status changed. */
  private final Map<Id, Instant> lastEvents = new HashMap<>();

  /** When each manager last registered its addresses. */
  private final Map<Id, Instant> registrations = new HashMap<>();

  /** When each node last became ready. */
  private final Map<Id, Instant> readyTimes = new HashMap<>();

  NodeHealth(ClusterState state, Instant now) {
    this.state = state;
    this.budgets = new BudgetForecast(state, now);
    state
        .history()
        .recent()
        .map(HistoryEntry::event)
        .filter(event -> event.kind() == Kind.NODE && !event.reportsHealth())
        .forEach(event -> {
          lastEvents.merge(event.object(), event.at(), ProgressDeadline::latest);
          if (event.is(EventReason.MANAGER_READY)) {
            registrations.merge(event.object(), event.at(), ProgressDeadline::latest);
          } else if (event.is(EventReason.NODE_READY)) {
            readyTimes.merge(event.object(), event.at(), ProgressDeadline::latest);
          }
        });
  }

  HealthView evaluate(Node node, List<ManagerAlarm> alarms) {
    Node.Status status = node.status();
    Instant since =
        Stream.concat(status.downTimes().stream(), Stream.ofNullable(lastEvents.get(node.id())))
            .reduce(node.meta().updatedAt(), ProgressDeadline::latest);
    return switch (status.state()) {
      case DOWN ->
          degraded(
              HealthReason.DOWN,
              status.message() + unlockHint(node) + reconnectHint(node),
              Objects.requireNonNullElse(status.downSince(), since));
      case DISCONNECTED ->
          node.isShuttingDown()
              ? progressing(HealthReason.SHUTTING_DOWN, status.message(), since)
              : degraded(HealthReason.DISCONNECTED, status.message() + unlockHint(node), since);
      case UNKNOWN -> {
        String message =
            status.reconnectBy() == null
                ? "the node has not contacted the leader yet"
                : status.message();
        yield problem(node, alarms, since)
            .orElse(progressing(HealthReason.CONNECTING, message, since));
      }
      case READY -> problem(node, alarms, since).orElseGet(() -> availability(node, since));
    };
  }

  private Optional<HealthView> problem(Node node, List<ManagerAlarm> alarms, Instant since) {
    for (ManagerAlarm alarm : alarms) {
      if (alarm.manager().equals(node.id())) {
        return Optional.of(degraded(HealthReason.MANAGER_ALARM, alarm.message(), since));
      }
    }
    Node.Status status = node.status();
    Node.@Nullable Manager manager = node.manager();
    @Nullable DiskPressure pressure = node.description().diskPressure();
    if (manager != null
        && Objects.equals(manager.reachable(), false)
        && !state.leader().equals(Optional.of(node.id()))) {
      String message = "the leader cannot replicate the Raft log to " + manager.raftAddress();
      return Optional.of(
          degraded(HealthReason.MANAGER_UNREACHABLE, message + unlockHint(node), since));
    } else if (status.heldUntil() != null) {
      return Optional.of(degraded(HealthReason.FLAPPING, status.message(), since));
    } else if (pressure != null) {
      return Optional.of(
          degraded(HealthReason.DISK_PRESSURE, pressure.message(node.meta().name()), since));
    } else if (!node.networkConditions().isEmpty()) {
      String message =
          node.networkConditions().stream()
              .map(Condition::message)
              .collect(Collectors.joining("; "));
      List<HealthReason> reasons =
          node.networkConditions().stream().map(NodeHealth::reasonOf).distinct().toList();
      // Maintenance ignores an engine setting, which therefore must not hide another problem.
      if (!status.clockSkewed() || !reasons.equals(List.of(HealthReason.ENGINE_SETTING))) {
        return Optional.of(
            degraded(
                reasons.size() == 1 ? reasons.getFirst() : HealthReason.NETWORK_PROBLEM,
                message,
                since));
      }
    }
    return status.clockSkewed()
        ? Optional.of(degraded(HealthReason.CLOCK_SKEW, status.message(), since))
        : Optional.empty();
  }

  private static HealthReason reasonOf(Condition condition) {
    return switch (condition.type()) {
      case PROXY_FAILED -> HealthReason.PROXY_FAILED;
      case ENGINE_SETTING -> HealthReason.ENGINE_SETTING;
      default -> HealthReason.NETWORK_PROBLEM;
    };
  }

  /** Returns a message suffix for a node that may be silent because it is locked. */
  private String unlockHint(Node node) {
    return node.manager() != null && state.cluster().map(Cluster::unlockKey).isPresent()
        ? "; if it has restarted, run 'skep swarm unlock' on it"
        : "";
  }

  /** Returns a message suffix for a worker that may not know the only manager's new address. */
  private String reconnectHint(Node node) {
    Instant ready = readyTimes.getOrDefault(node.id(), Instant.MIN);
    return registrations.keySet().stream()
        .filter(id ->
            node.manager() == null && registrations.getOrDefault(id, Instant.MIN).isAfter(ready))
        .filter(_ -> state.nodes().filter(it -> it.manager() != null).count() == 1)
        .flatMap(id -> state.node(id).stream())
        .flatMap(it -> Stream.ofNullable(it.manager()))
        .findFirst()
        .map(manager ->
            "; if it does not know the manager's new address, run 'skep swarm reconnect %s' on it"
                .formatted(manager.apiAddress()))
        .orElse("");
  }

  /** Draining and pausing are deliberate, so only a drain that cannot finish degrades a node. */
  private HealthView availability(Node node, Instant since) {
    return switch (node.availability()) {
      case ACTIVE -> healthy(HealthReason.READY, "the node accepts tasks", since);
      case PAUSE -> healthy(HealthReason.PAUSED, "the node accepts no new tasks", since);
      case DRAIN -> {
        long remaining = state.tasksOnNode(node.id()).filter(Task::occupiesNode).count();
        if (remaining == 0
            && state.volumes().anyMatch(it -> it.isRelocating() && node.id().equals(it.node()))) {
          yield progressing(HealthReason.DRAINING, "waiting for volumes to move", since);
        }
        yield remaining == 0
            ? healthy(HealthReason.DRAINED, "the node runs no tasks", since)
            : draining(node, remaining, since);
      }
    };
  }

  private HealthView draining(Node node, long remaining, Instant since) {
    return budgets
        .findDrainObstacle(node, false)
        .map(ReasonCode.EVICTION_AWAITS_BUDGET.of(node.meta().name(), "")::causedBy)
        .map(reason -> degraded(HealthReason.DRAIN_BLOCKED, reason, since))
        .orElseGet(() ->
            progressing(
                HealthReason.DRAINING,
                "waiting for " + Strings.pluralize(remaining, "task") + " to stop",
                since));
  }
}
