package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathHistory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes tasks that are marked for removal and tasks beyond the history limit, one slot at a time.
 */
public final class TaskGcController implements Controller<SlotId, TaskGcController.View> {
  /**
   * The tasks of one slot.
   *
   * @param tasks the tasks, oldest first
   * @param limit the number of tasks to keep, including the current one; a negative value keeps all
   * @param fence the singleton fence of the service
   * @param records the IDs of the tasks that alone show where the service's files are
   * @param holder the ID of the task that has the slot's current volumes, if there are any. It is
   *     deleted last, because an earlier task would otherwise appear to have the latest data.
   * @param bindingDeadline until when the holder stays because one of its volumes is not bound. The
   *     slot's next task would not learn of that volume.
   */
  public record View(
      List<PlacedTask> tasks,
      int limit,
      SingletonFence fence,
      Set<Id> records,
      Optional<Id> holder,
      Optional<Instant> bindingDeadline) {

    private boolean mustKeep(PlacedTask placed, Instant now) {
      Id id = placed.task().id();
      return isNeeded(placed, now)
          || records.contains(id)
          || (holder.equals(Optional.of(id))
              && (bindingDeadline.filter(now::isBefore).isPresent()
                  || tasks.stream().anyMatch(it -> isNeeded(it, now))));
    }

    private boolean isNeeded(PlacedTask placed, Instant now) {
      return placed.mustBeKept() || fence.hasActiveLease(placed.task(), now);
    }
  }

  @Override
  public Stream<SlotId> allKeys(ClusterState state, Observations observations) {
    return slotsWithHistory(state);
  }

  private static Stream<SlotId> slotsWithHistory(ClusterState state) {
    return state.tasks().filter(task -> !task.shouldRun()).map(SlotId::of).distinct();
  }

  @Override
  public Set<SlotId> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Node before, Node after)
          when before.status().state() != after.status().state()
              && after.status().state() == Node.State.DOWN ->
          slotsOf(state.tasksOnNode(after.id()));
      case Change.Deleted(Node removed) -> slotsOf(state.tasksOnNode(removed.id()));
      // The new spec might have a lower history limit.
      case Change.Updated(Service before, Service after)
          when !before.revision().equals(after.revision())
              || before.isRemoving() != after.isRemoving() ->
          slotsOf(state.tasksOfService(after.id()).filter(task -> !task.shouldRun()));
      // A new limit applies to all existing slots immediately, not only when their tasks change.
      case Change.Updated(Cluster before, Cluster after)
          when before.spec().taskHistoryLimit() != after.spec().taskHistoryLimit() ->
          slotsWithHistory(state).collect(Collectors.toSet());
      // A task counts toward the history as soon as it is assigned to a node.
      case Change.Updated(Task before, Task after)
          when before.node() == null && after.node() != null ->
          Set.of(SlotId.of(after));
      case Change.Created(Volume volume) ->
          SlotVolumeName.parse(volume.name())
              .flatMap(name ->
                  SlotVolumes.serviceOf(state, name)
                      .flatMap(service ->
                          name.slotKey().map(key -> Set.of(new SlotId(service.id(), key)))))
              .orElse(Set.of());
      case Change.Deleted _ -> Set.of();
      default -> SlotId.affectedBy(change).map(Set::of).orElse(Set.of());
    };
  }

  private static Set<SlotId> slotsOf(Stream<Task> tasks) {
    return tasks.map(SlotId::of).collect(Collectors.toSet());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, SlotId slot) {
    List<PlacedTask> tasks = Slot.of(state, slot).tasks();
    if (tasks.stream().allMatch(candidate -> candidate.task().shouldRun())) {
      return Optional.empty();
    }
    int configured = state.settings().taskHistoryLimit();
    int limit =
        state
            .spec(slot.service())
            // A run of a triggered job keeps the restart policy with which it started.
            .flatMap(spec ->
                spec.isTriggeredJob()
                    ? state
                        .serviceRevision(tasks.getLast().task().revision())
                        .map(ServiceRevision::spec)
                    : Optional.of(spec))
            .map(spec -> spec.task().restart())
            .map(RestartPolicy::requiredHistory)
            .filter(required -> required > 0)
            .orElse(configured);
    Optional<Task> holder = SlotVolumes.holder(state, slot.service(), slot.key());
    return Optional.of(
        new View(
            tasks,
            limit,
            SingletonFence.forService(slot.service(), state, observations),
            tasks.stream()
                .map(PlacedTask::task)
                .filter(task -> HostPathHistory.isOnlyRecord(state, task))
                .map(Task::id)
                .collect(Collectors.toSet()),
            holder.filter(task -> SlotVolumes.areUsedBy(state, task)).map(Task::id),
            holder
                .filter(task -> !task.shouldRun() && SlotVolumes.areUnboundFor(state, task))
                .filter(_ -> state.service(slot.service()).filter(Service::isRemoving).isEmpty())
                .map(SlotVolumes::listingDeadline)));
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    List<PlacedTask> retained = new ArrayList<>();
    for (PlacedTask placed : view.tasks()) {
      if (isObsolete(placed) && !view.mustKeep(placed, now)) {
        mutations.add(delete(placed));
      } else if (!isObsolete(placed)) {
        retained.add(placed);
      }
    }
    if (view.limit() >= 0) {
      surplus(view, retained, now).forEach(candidate -> mutations.add(delete(candidate)));
    }
    return Plan.of(mutations).withRequeueAt(nextExpiry(view, now));
  }

  /**
   * Returns whether a task should be deleted regardless of the history limit: it is marked for
   * removal, or it is no longer desired and its node left the cluster. Job completions are kept.
   */
  private static boolean isObsolete(PlacedTask placed) {
    Task task = placed.task();
    boolean nodeLeft = task.node() != null && placed.node().isEmpty();
    return placed.isMarkedForRemoval() || (nodeLeft && !task.shouldRun() && !task.isCompletion());
  }

  /**
   * Returns the earliest upcoming time at which a lease is guaranteed to have expired, considering
   * only tasks that are no longer desired, or at which the holder is no longer needed.
   */
  private static Optional<Instant> nextExpiry(View view, Instant now) {
    return Stream.concat(
            view.bindingDeadline().stream(),
            view.fence().holders().stream()
                .filter(holder -> !holder.task().shouldRun())
                .map(holder -> view.fence().safeAfter(holder)))
        .filter(now::isBefore)
        .min(Comparator.naturalOrder());
  }

  /**
   * Returns the oldest terminated tasks beyond the history limit.
   *
   * <p>Unassigned tasks do not count toward the limit, so that the scheduler can still use earlier
   * failures to avoid a node. The predecessor of a waiting replacement is kept.
   */
  private static List<PlacedTask> surplus(View view, List<PlacedTask> retained, Instant now) {
    long counted =
        retained.stream()
            .filter(candidate -> !(candidate.task().shouldRun() && candidate.task().node() == null))
            .count();
    long excess = counted - Math.max(1, view.limit());
    return retained.subList(0, Math.max(0, retained.size() - requiredHistory(retained))).stream()
        .filter(candidate -> !candidate.task().shouldRun() && !view.mustKeep(candidate, now))
        .limit(Math.max(0, excess))
        .toList();
  }

  /** Returns the number of most recent tasks that the restart decision depends on. */
  private static int requiredHistory(List<PlacedTask> retained) {
    boolean replacementWaits =
        retained.size() > 1 && retained.getLast().task().desired() == TaskState.READY;
    return replacementWaits ? 2 : 1;
  }

  private static Mutation delete(PlacedTask placed) {
    return new Mutation.Delete(Kind.TASK, placed.task().id());
  }
}
