package dev.skep.controllers.preview;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.controllers.health.ReleaseSummary;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.runtime.Speculation;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.RolloutAttempts;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The tasks that a request would start, stop or move, assuming that every container starts and no
 * node fails.
 *
 * @param changes one entry for each affected slot, sorted by action, service and slot
 * @param complete false if the prediction was cut short, so that more tasks can be affected
 * @param releases the {@link ReleaseSummary} of each service whose update replaces tasks, by name
 */
public record TaskPreview(
    List<TaskChange> changes, boolean complete, Map<String, String> releases) {
  private static final Comparator<TaskChange> ORDER =
      Comparator.comparing(TaskChange::action)
          .thenComparing(TaskChange::service)
          .thenComparingInt(change -> change.slot().length())
          .thenComparing(TaskChange::slot);

  public TaskPreview {
    changes = List.copyOf(changes);
  }

  /** The effect on a slot, from the most to the least disruptive. */
  public enum Action {
    /** The task stops, and no replacement starts. */
    STOP,
    /** A new task cannot be scheduled, and no task stops. */
    PENDING,
    /** The task is replaced on another node. */
    MOVE,
    /** The task is replaced on the same node. */
    REPLACE,
    /** A task starts in a slot that had none on a node. */
    START,
    /** A canary task runs before the replicas are replaced, and then stops. */
    CANARY
  }

  /**
   * The predicted change to one slot.
   *
   * @param service the service name
   * @param slot the slot number, or the hostname for a global service
   * @param from the hostname of the node on which a task stops, or empty if none stops
   * @param to the hostname of the node on which a task starts, or empty if none starts
   * @param reason why the slot's new task cannot be scheduled, or what a canary does; otherwise
   *     empty
   */
  public record TaskChange(
      Action action, String service, String slot, String from, String to, String reason) {}

  /** A change, and the spec of the new task if there is one. */
  private record Outcome(TaskChange change, Optional<ServiceSpec> spec) {
    boolean matches(@Nullable Outcome other) {
      return other != null
          && change.equals(other.change)
          && spec.map(own -> other.spec.filter(own::hasSameTaskConfig).isPresent()).orElse(true);
    }
  }

  /**
   * Predicts the effect of a transaction. Changes that would also happen without the transaction,
   * such as the remaining steps of an earlier update, are left out.
   *
   * @param hasTime called before each step to check whether the time budget allows it
   */
  public static TaskPreview of(
      ClusterState state, Transaction transaction, Instant now, BooleanSupplier hasTime) {
    Speculation changed = new Speculation(state, now);
    boolean complete = changed.commit(transaction.mutations()) && changed.settle(hasTime);
    Speculation baseline = new Speculation(state, now);
    baseline.repeat(changed);
    complete &= baseline.settle(hasTime);

    // A blocked task does not change, so its service need not be involved in the speculation.
    Set<Id> judged = complete ? affectedServices(changed, transaction) : Set.of();
    Map<SlotId, Outcome> unrelated = outcomes(state, baseline, judged);
    return new TaskPreview(
        outcomes(state, changed, judged).entrySet().stream()
            .filter(entry -> !entry.getValue().matches(unrelated.get(entry.getKey())))
            .map(entry -> entry.getValue().change())
            .sorted(ORDER)
            .toList(),
        complete,
        releases(state, changed));
  }

  private static Map<String, String> releases(ClusterState before, Speculation changed) {
    ClusterState after = changed.state();
    return changed.services().stream()
        .flatMap(id -> after.service(id).stream())
        .filter(it ->
            !it.isRemoving()
                && before.service(it.id()).filter(old -> old.rollout() != it.rollout()).isPresent())
        .map(it -> Map.entry(it.meta().name(), String.join("; ", ReleaseSummary.of(after, it))))
        .filter(it -> !it.getValue().isEmpty())
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static Set<Id> affectedServices(Speculation changed, Transaction transaction) {
    ClusterState after = changed.state();
    Set<Id> services = new HashSet<>(changed.services());
    for (Mutation mutation : transaction.mutations()) {
      if (mutation instanceof Mutation.Put(Node node)) {
        after.tasksOnNode(node.id()).map(Task::service).forEach(services::add);
      }
    }
    for (Id service : List.copyOf(services)) {
      after
          .spec(service)
          .ifPresent(spec -> services.addAll(RelatedServices.of(after, service, spec)));
    }
    return services;
  }

  /** Adds the running tasks that an update or a rule would replace if a node could take them. */
  private static void addBlocked(
      ClusterState after,
      Service service,
      RuleViolations violations,
      Map<SlotId, Outcome> outcomes) {
    ServiceSpec spec = after.spec(service.id()).orElseThrow();
    Set<Id> current = RolloutAttempts.equivalentRevisions(after, service.id(), spec);
    PlacementCheck check = new PlacementCheck(after, service.id());
    for (Slot slot : Slot.all(after, service.id())) {
      slot.newestDesired()
          .map(PlacedTask::task)
          .filter(task -> task.state() == TaskState.RUNNING)
          .flatMap(task ->
              current.contains(task.revision())
                  ? violations.whyStuck(task)
                  : check.whyUnschedulable(task))
          .map(reason ->
              new TaskChange(
                  Action.PENDING,
                  spec.name(),
                  slot.label(),
                  "",
                  "",
                  "keeps running: " + reason.message()))
          .ifPresent(change ->
              outcomes.putIfAbsent(
                  new SlotId(service.id(), slot.key()), new Outcome(change, Optional.empty())));
    }
  }

  private static Map<SlotId, Outcome> outcomes(
      ClusterState before, Speculation speculation, Set<Id> judged) {
    Map<SlotId, Outcome> outcomes = new HashMap<>();
    ClusterState after = speculation.state();
    for (Id service : speculation.services()) {
      for (Slot slot : Slot.all(after, service)) {
        outcome(before, after, slot)
            .ifPresent(outcome -> outcomes.put(new SlotId(service, slot.key()), outcome));
      }
    }
    RuleViolations violations = new RuleViolations(new PlacementModel(after));
    judged.stream()
        .flatMap(id -> after.service(id).stream())
        .forEach(service -> addBlocked(after, service, violations, outcomes));
    for (Task task : speculation.canaries()) {
      ServiceSpec spec = after.serviceRevision(task.revision()).orElseThrow().spec();
      String description = spec.canary().map(TaskPreview::describe).orElse("");
      TaskChange change =
          new TaskChange(
              Action.CANARY, spec.name(), String.valueOf(task.slot()), "", "", description);
      outcomes.putIfAbsent(
          new SlotId(task.service(), task.slotKey()), new Outcome(change, Optional.of(spec)));
    }
    return outcomes;
  }

  private static String describe(RolloutSpec.Canary canary) {
    @Nullable Duration duration = canary.duration();
    return "receives %d%% of the requests %s, before any replica is replaced"
        .formatted(
            canary.trafficPercent(),
            duration == null ? "until it is promoted" : "for " + ComposeValues.duration(duration));
  }

  private static Optional<Outcome> outcome(ClusterState before, ClusterState after, Slot slot) {
    String from = "";
    String to = "";
    String reason = "";
    @Nullable Task next = null;
    for (PlacedTask placed : slot.tasks()) {
      Task task = placed.task();
      boolean wasPlaced =
          before.task(task.id()).filter(old -> old.node() != null && isDesired(old)).isPresent();
      String host = placed.node().map(node -> node.meta().name()).orElse("");
      if (wasPlaced && !isDesired(task)) {
        from = host;
      } else if (!wasPlaced && (isDesired(task) || hasRun(before, task))) {
        to = host;
        reason = task.node() == null ? after.waitMessage(task.id()) : "";
        next = task;
      }
    }
    if (from.isEmpty() && to.isEmpty() && reason.isEmpty()) {
      return Optional.empty();
    }
    String service =
        after.service(slot.tasks().getFirst().task().service()).orElseThrow().meta().name();
    Optional<ServiceSpec> spec =
        Optional.ofNullable(next)
            .flatMap(task -> after.serviceRevision(task.revision()))
            .map(ServiceRevision::spec);
    return Optional.of(
        new Outcome(
            new TaskChange(action(from, to), service, slot.label(), from, to, reason), spec));
  }

  /** Returns whether a task was placed and has completed during the prediction. */
  private static boolean hasRun(ClusterState before, Task task) {
    return task.state() == TaskState.COMPLETE && before.task(task.id()).map(Task::node).isEmpty();
  }

  private static boolean isDesired(Task task) {
    return task.isCompletion() || (task.shouldRun() && !task.state().isTerminal());
  }

  private static Action action(String from, String to) {
    if (to.isEmpty()) {
      return from.isEmpty() ? Action.PENDING : Action.STOP;
    }
    return from.isEmpty() ? Action.START : from.equals(to) ? Action.REPLACE : Action.MOVE;
  }
}
