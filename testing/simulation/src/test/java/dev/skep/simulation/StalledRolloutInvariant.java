package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no rollout stalls without a recorded reason. If a slot does not run the latest spec,
 * then the update must be paused, the slot must have a wait reason, or a task for that spec must
 * have been attempted and abandoned. Attempts that were abandoned before the request do not count,
 * even if they had the same spec.
 */
final class StalledRolloutInvariant implements Invariant {
  private static final String NAME = "rollouts do not stall without a reason";

  /**
   * Maximum time a rollout may stall without a recorded reason, in milliseconds. It is longer than
   * a restart delay, a slow commit and the maximum backoff combined.
   */
  private static final long TIMEOUT = 45_000;

  private final EventQueue eventQueue;

  /**
   * The time at which each service was first found to be stalled, and its revision at that time.
   */
  private Map<Id, StallStart> stalled = new HashMap<>();

  private record StallStart(Id revision, long millis) {}

  /** For each service, the store revision of the last commit that requested new tasks. */
  private final Map<Id, Long> lastRolloutRequest = new HashMap<>();

  StalledRolloutInvariant(EventQueue eventQueue) {
    this.eventQueue = eventQueue;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Service before, Service after)
            when requestsNewTasks(before, after, commit) ->
            lastRolloutRequest.put(after.id(), commit.after().revision().value());
        // When an update completes, any slots that it skipped must be reported in the same commit.
        // Per-node slots are exempt, because their node may be unavailable and is updated later.
        case Change.Updated(Service before, Service after) when completesUpdate(before, after) ->
            problem(commit.after(), after, key -> !key.isNode() && !getsTask(commit, after, key))
                .ifPresent(problem -> {
                  throw new InvariantViolation(NAME, "when the update completed, " + problem);
                });
        case Change.Deleted(Service deleted) -> lastRolloutRequest.remove(deleted.id());
        default -> {}
      }
    }
  }

  /**
   * Returns whether another plan in the same commit, such as an eviction, adds a task to a slot.
   */
  private static boolean getsTask(Commit commit, Service service, SlotKey slot) {
    return commit
        .after()
        .tasksInSlot(service.id(), slot)
        .anyMatch(task -> commit.before().task(task.id()).isEmpty());
  }

  private static boolean completesUpdate(Service before, Service after) {
    return isCompleted(after) && !isCompleted(before) && !after.isRemoving();
  }

  private static boolean isCompleted(Service service) {
    return service.update() != null && service.update().isCompleted();
  }

  private static boolean requestsNewTasks(Service before, Service after, Commit commit) {
    return !before.revision().equals(after.revision())
        && !spec(commit.before(), before.revision())
            .hasSameTaskConfig(spec(commit.after(), after.revision()));
  }

  private static ServiceSpec spec(ClusterState state, Id revision) {
    return state.serviceRevision(revision).map(ServiceRevision::spec).orElseThrow();
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    Map<Id, StallStart> stillStalled = new HashMap<>();
    ClusterState state = world.consensus().state();
    problems(state)
        .forEach((service, problem) -> {
          Id revision = state.service(service).orElseThrow().revision();
          StallStart since =
              Optional.ofNullable(stalled.get(service))
                  .filter(known -> known.revision().equals(revision))
                  .orElseGet(() -> new StallStart(revision, eventQueue.millis()));
          stillStalled.put(service, since);
          if (stableMillis > TIMEOUT && eventQueue.millis() - since.millis() > TIMEOUT) {
            throw new InvariantViolation(NAME, problem);
          }
        });
    stalled = stillStalled;
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    problems(world.consensus().state()).values().forEach(problem);
  }

  /** Returns a description of the problem for each stalled service. */
  private Map<Id, String> problems(ClusterState state) {
    TreeMap<Id, String> found = new TreeMap<>();
    state
        .services()
        .filter(service -> !service.isRemoving() && !isUpdating(service))
        .forEach(service ->
            problem(state, service, _ -> true)
                .ifPresent(problem -> found.put(service.id(), problem)));
    return found;
  }

  private Optional<String> problem(
      ClusterState state, Service service, Predicate<SlotKey> slotFilter) {
    ServiceSpec spec = spec(state, service.revision());
    return spec.isJob()
        ? Optional.empty()
        : slots(state, service).entrySet().stream()
            .filter(slot -> slotFilter.test(slot.getKey()))
            .map(Map.Entry::getValue)
            .flatMap(tasks -> problem(state, service, spec, tasks).stream())
            .findFirst();
  }

  /** Returns whether the service has an update that is in progress or paused. */
  private static boolean isUpdating(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null && (update.isInProgress() || update.isPaused());
  }

  private static Map<SlotKey, List<Task>> slots(ClusterState state, Service service) {
    return state
        .tasksOfService(service.id())
        .collect(Collectors.groupingBy(Task::slotKey, TreeMap::new, Collectors.toList()));
  }

  private Optional<String> problem(
      ClusterState state, Service service, ServiceSpec spec, List<Task> tasks) {
    // An outdated canary is removed instead of updated.
    List<Task> desired = tasks.stream().filter(task -> task.shouldRun() && !task.canary()).toList();
    boolean outdated =
        !desired.isEmpty()
            && desired.stream()
                .noneMatch(task -> spec(state, task.revision()).hasSameTaskConfig(spec));
    if (!outdated || isOnPausedNode(state, desired.getFirst()) || hasWaitingTask(state, service)) {
      return Optional.empty();
    }
    Task newest =
        tasks.stream().max(Comparator.comparingLong(task -> task.meta().version())).orElseThrow();
    boolean tried =
        (newest.shouldRun()
                || newest.abandonedInRevision()
                    >= lastRolloutRequest.getOrDefault(service.id(), 0L))
            && spec(state, newest.revision()).hasSameTaskConfig(spec);
    Optional<Reason> reason = state.waitReason(service.id());
    boolean abandoned = reason.filter(it -> it.has(ReasonCode.REPLACEMENTS_ABANDONED)).isPresent();
    String problem =
        reason.isEmpty() ? "it has no wait reason" : "the new spec was never attempted";
    return reason.isEmpty() || (abandoned && !tried)
        ? Optional.of(
            service.meta().name()
                + " is stalled and "
                + problem
                + ": "
                + TraceFormatter.describe(desired.getFirst()))
        : Optional.empty();
  }

  private static boolean isOnPausedNode(ClusterState state, Task task) {
    return task.slotNode() != null
        && state
            .node(task.slotNode())
            .filter(node -> node.availability() == Node.Availability.PAUSE)
            .isPresent();
  }

  /**
   * Returns whether any task of the service has a wait reason. Such a task blocks the rest of the
   * update.
   */
  private static boolean hasWaitingTask(ClusterState state, Service service) {
    return state
        .tasksOfService(service.id())
        .anyMatch(task -> task.shouldRun() && state.waitReason(task.id()).isPresent());
  }
}
