package dev.skep.controllers.service;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.Dependents;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs a replicated job until it reaches its total number of completions, within its concurrency
 * limit, and runs a global job once on every eligible node.
 */
public final class JobController implements Controller<Id, ServiceSlots> {
  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id).filter(id -> isJob(state, id));
  }

  private static boolean isJob(ClusterState state, Id service) {
    return state.spec(service).filter(ServiceSpec::isOneTimeJob).isPresent();
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    Set<Id> affected =
        new HashSet<>(
            GlobalServiceController.affectedServices(change, state, Mode.GlobalJob.class));
    ServiceSlots.affectedBy(change).ifPresent(affected::add);
    if (change instanceof Change.Updated(Node before, Node after)
        && before.evictsTasks() != after.evictsTasks()) {
      // Tasks on a lost node are considered stopped, so tasks that wait for them can start.
      state.tasksOnNode(after.id()).forEach(task -> affected.add(task.service()));
    }
    Dependents.affectedBy(change, state).forEach(service -> affected.add(service.id()));
    affected.removeIf(service -> !isJob(state, service));
    return affected;
  }

  @Override
  public Optional<ServiceSlots> observe(ClusterState state, Observations observations, Id key) {
    return isJob(state, key) ? ServiceSlots.of(state, key) : Optional.empty();
  }

  @Override
  public Plan plan(ServiceSlots view, Instant now) {
    SlotChanges changes = new SlotChanges(eventSource(), view);
    if (view.service().isRemoving()) {
      changes.remove(view.slots(), EventReason.SERVICE_REMOVED, "the service is being removed");
      return changes.toPlan();
    }
    if (JobRun.isBlocked(view)) {
      if (view.spec().mode() instanceof Mode.GlobalJob) {
        // The previous run continues in the meantime, except on nodes that are no longer eligible.
        GlobalServiceController.vacateIneligibleNodes(view, changes);
      }
      return changes.toPlan(view.gate().reason().map(ReasonCode.JOB_WAITING.of()::causedBy));
    }
    JobRun run = JobRun.begin(view, changes);
    if (view.spec().mode() instanceof Mode.ReplicatedJob job) {
      return changes.toPlan(run.waitReason(reconcileReplicated(run, job, changes)));
    }
    GlobalServiceController.reconcileNodes(run.slots(), changes);
    return changes.toPlan(run.waitReason(false));
  }

  /**
   * Adds or removes tasks to match the job's concurrency. Returns whether tasks that are still
   * stopping prevent new tasks from starting.
   */
  private static boolean reconcileReplicated(
      JobRun run, Mode.ReplicatedJob job, SlotChanges changes) {
    long remaining = job.totalCompletions() - run.completed().size() - run.abandoned().size();
    long desired = Math.max(0, Math.min(job.maxConcurrent(), remaining));
    List<Slot> active = run.active();
    if (active.size() > desired) {
      List<Slot> surplus = inRemovalOrder(active).subList(0, (int) (active.size() - desired));
      changes.remove(
          surplus,
          EventReason.JOB_SCALED_DOWN,
          "removing tasks to reduce the job's concurrency to " + desired);
      return false;
    } else {
      // Tasks that are still stopping count toward the concurrency limit.
      long capacity = Math.min(desired, job.maxConcurrent() - run.stopping().size());
      fill(run, changes, Math.min(capacity - active.size(), changes.remainingCapacity()));
      return active.size() < desired && capacity < desired;
    }
  }

  /**
   * Sorts slots in removal order: slots without a running task first, then higher slot numbers
   * first.
   */
  private static List<Slot> inRemovalOrder(List<Slot> active) {
    return active.stream()
        .sorted(
            Comparator.comparing(Slot::isRunning)
                .thenComparing(Comparator.comparing(Slot::key).reversed()))
        .toList();
  }

  /** Creates tasks in the lowest-numbered slots that are not completed, abandoned or occupied. */
  private static void fill(JobRun run, SlotChanges changes, long tasks) {
    Map<SlotKey, Slot> slotsByKey =
        run.slots().slots().stream().collect(Collectors.toMap(Slot::key, Function.identity()));
    Set<SlotKey> taken =
        Stream.of(run.completed(), run.active(), run.abandoned(), run.stopping())
            .flatMap(List::stream)
            .map(Slot::key)
            .collect(Collectors.toSet());
    List<Slot> free =
        IntStream.iterate(0, number -> number + 1)
            .mapToObj(Slot::unused)
            .filter(slot -> !taken.contains(slot.key()))
            .limit(Math.max(0, tasks))
            .map(slot -> slotsByKey.getOrDefault(slot.key(), slot))
            .toList();
    changes.fill(free, EventReason.JOB_PROGRESSING, "creating tasks for the remaining completions");
  }
}
