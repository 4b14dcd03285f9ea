package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Moves running tasks to spread a service evenly across the nodes. A rebalance starts on request
 * or, if the cluster is configured for it, after a node has joined or returned.
 */
public final class RebalanceController implements Controller<Id, RebalanceController.View> {
  /** Time for which a node must have been back before it causes an automatic rebalance. */
  public static final Duration STABILIZATION_DELAY = Duration.ofMinutes(1);

  /**
   * Time after the stabilization delay during which an automatic rebalance can start, for example
   * because an update has finished. Services without useful moves therefore need no write.
   */
  public static final Duration AUTOMATIC_WINDOW = Duration.ofMinutes(10);

  private final StartDeadlineController.Timeouts timeouts;

  /** Creates a controller that abandons a move if its new task misses a start deadline. */
  public RebalanceController(StartDeadlineController.Timeouts timeouts) {
    this.timeouts = timeouts;
  }

  /** A service that is being rebalanced, or might be due for an automatic rebalance. */
  public record View(ClusterState state, Service service, Observations observations) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return relevantServices(state);
  }

  private static Stream<Id> relevantServices(ClusterState state) {
    return state.services().filter(service -> isRelevant(service, state)).map(Service::id);
  }

  private static boolean isRelevant(Service service, ClusterState state) {
    return !service.isRemoving() && (isRebalancing(service) || state.settings().autoRebalance());
  }

  private static boolean isRebalancing(Id service, ClusterState state) {
    return state.service(service).filter(RebalanceController::isRebalancing).isPresent();
  }

  private static boolean isRebalancing(Service service) {
    return service.rebalance() != null && service.rebalance().isInProgress();
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    if (state.settings().autoRebalance() && isArrival(change)) {
      return relevantServices(state).collect(Collectors.toSet());
    }
    return switch (change.resource()) {
      case Node node ->
          state
              .tasksOnNode(node.id())
              .map(Task::service)
              .filter(service -> isRebalancing(service, state))
              .collect(Collectors.toSet());
      case Service service when isRelevant(service, state) -> Set.of(service.id());
      case Task task when isRebalancing(task.service(), state) -> Set.of(task.service());
      case null, default -> Set.of();
    };
  }

  private static boolean isArrival(Change change) {
    return change instanceof Change.Updated(Node before, Node after)
        && after.status().arrivedAt() != null
        && after.acceptsTasks()
        && !before.acceptsTasks();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .service(key)
        .filter(service -> isRelevant(service, state))
        .map(service -> new View(state, service, observations));
  }

  @Override
  public Plan plan(View view, Instant now) {
    @Nullable RebalanceStatus status = view.service().rebalance();
    return status != null && status.isInProgress()
        ? new RebalanceSteps(view, status, timeouts, now).plan()
        : startIfDue(view.state(), view.service(), now);
  }

  /** Starts at most one rebalance of a service for the latest arrival of a node. */
  private Plan startIfDue(ClusterState state, Service service, Instant now) {
    Instant due =
        state
            .nodes()
            .filter(Node::acceptsTasks)
            .flatMap(node -> Optional.ofNullable(node.status().arrivedAt()).stream())
            .max(Comparator.naturalOrder())
            .orElse(Instant.EPOCH)
            .plus(STABILIZATION_DELAY);
    if (now.isBefore(due)) {
      return Plan.requeueAt(due);
    }
    @Nullable RebalanceStatus last = service.rebalance();
    if (now.isAfter(due.plus(AUTOMATIC_WINDOW))
        || (last != null && !last.startedAt().isBefore(due))
        || RebalancePlan.of(state, service, 1).moves().isEmpty()) {
      return Plan.empty();
    }
    return Plan.of(
        List.of(
            new Mutation.ReportRebalance(service.id(), RebalanceStatus.REQUESTED.stamped(now)),
            event(
                service,
                EventReason.REBALANCE_STARTED,
                "rebalancing because a node joined or returned")));
  }
}
