package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.TaskData;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.slots.DependencyGate;
import dev.skep.controllers.slots.RolloutAttempts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The moves that spread the tasks of one service more evenly, or return them to preferred nodes. A
 * dry run shows the whole plan. The controller starts the first moves and then plans again.
 *
 * @param moves the moves, in the order in which they start
 * @param skipped the reasons why the service, or some of its tasks or nodes, are left out
 */
public record RebalancePlan(List<Move> moves, List<String> skipped) {
  /** Maximum number of moves in one plan. A rebalance continues with another plan. */
  public static final int MAX_MOVES = 1_000;

  /** The replacement of a running task with an identical task on another node. */
  public record Move(Task task, Node source, Node target) {}

  public RebalancePlan {
    moves = List.copyOf(moves);
    skipped = List.copyOf(skipped);
  }

  /**
   * Plans the moves of a service. Moves that have already started count as finished.
   *
   * @param limit the maximum number of moves
   */
  public static RebalancePlan of(ClusterState state, Service service, int limit) {
    return whyExcluded(state, service)
        .map(reason -> new RebalancePlan(List.of(), List.of(reason)))
        .orElseGet(() -> new RebalancePlanner(state, service).plan(limit));
  }

  /** Returns why no task of a service can be moved, or empty if its tasks can be moved. */
  public static Optional<String> whyExcluded(ClusterState state, Service service) {
    ServiceRevision revision = state.serviceRevision(service.revision()).orElseThrow();
    ServiceSpec spec = revision.spec();
    @Nullable UpdateStatus update = service.update();
    if (!(spec.mode() instanceof Mode.Replicated)) {
      return Optional.of("only replicated services are rebalanced");
    } else if (service.isRemoving()) {
      return Optional.of("the service is being removed");
    } else if (spec.task().isolation().lease() != null) {
      return Optional.of("the service is a singleton");
    } else if (MoveTargets.keepsDataOnNode(spec)) {
      return Optional.of("the service uses a local volume or a writable bind mount");
    } else if (update != null && update.isPaused()) {
      return Optional.of("an update of the service is paused");
    } else if ((update != null && update.isInProgress()) || hasOutdatedTask(state, service, spec)) {
      return Optional.of("an update of the service has not finished");
    } else if (!DependencyGate.of(state, service, revision).isOpen()) {
      return Optional.of("the service is waiting for its dependencies");
    }
    return findAnonymousVolume(state, service, spec)
        .map(
            "a move would stop the task to copy the anonymous volume %s; if it is disposable, declare that in x-skep.data"
                ::formatted);
  }

  /** Returns the path of a kept anonymous volume that the service or its image declares. */
  private static Optional<String> findAnonymousVolume(
      ClusterState state, Service service, ServiceSpec spec) {
    return TaskData.of(state, service.id(), spec).kept(DataMount.Storage.ANONYMOUS_VOLUME).stream()
        .map(DataMount::target)
        .findFirst();
  }

  private static boolean hasOutdatedTask(ClusterState state, Service service, ServiceSpec spec) {
    Set<Id> current = RolloutAttempts.equivalentRevisions(state, service.id(), spec);
    return state
        .tasksOfService(service.id())
        .anyMatch(task -> task.shouldRun() && !current.contains(task.revision()));
  }
}
