package dev.skep.cli.progress;

import dev.skep.api.value.Strings;
import dev.skep.api.value.WaitPhrases;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.text.NaturalOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The convergence progress of a service.
 *
 * @param service the service name
 * @param job whether the service is a job that runs to completion
 * @param done the number of slots in the desired state
 * @param total the desired number of slots
 * @param slots the status of each slot
 * @param monitor how long the service must stay converged to count as stable
 * @param stopping whether one of its tasks is still shutting down, which may free capacity
 * @param waitingOn the reason why the whole service is waiting, or an empty string
 * @param rollback the reason for a rollback in progress, or an empty string
 * @param changeOutcome the outcome that the managers have recorded for the awaited change
 * @param failures the tasks that made the change fail; otherwise the last failed task of each slot
 *     that is not in the desired state, followed by the tasks that are slow to pass their health
 *     check
 */
public record ServiceProgress(
    String service,
    boolean job,
    long done,
    long total,
    List<Slot> slots,
    Duration monitor,
    boolean stopping,
    String waitingOn,
    String rollback,
    ChangeOutcome changeOutcome,
    List<FailedTask> failures) {
  /**
   * Minimum monitoring period of a service with routing mesh ports. A node reports a port conflict
   * with its next heartbeat, which can arrive after the tasks are running.
   */
  private static final Duration MIN_PORT_MONITOR = Duration.ofSeconds(2);

  public ServiceProgress {
    failures = List.copyOf(failures);
    slots = List.copyOf(slots);
  }

  /**
   * The outcome that the managers recorded for the service change being waited on. It is
   * independent of the service's current state.
   *
   * @param state whether the change is in progress, or how it ended
   * @param reason why the change failed or what superseded it; otherwise empty
   */
  public record ChangeOutcome(State state, String reason) {
    /**
     * The outcome of a change that is still in progress. Its progress is derived from the service's
     * tasks.
     */
    public static final ChangeOutcome OPEN = new ChangeOutcome(State.OPEN, "");

    /** The states of a change as recorded by the managers. */
    public enum State {
      OPEN,
      COMPLETED,
      FAILED,
      SUPERSEDED
    }

    /** Returns whether the change failed or was superseded, and so will never complete. */
    boolean isAbandoned() {
      return state == State.FAILED || state == State.SUPERSEDED;
    }

    private static ChangeOutcome of(String service, ServiceView.@Nullable Outcome outcome) {
      return outcome == null
          ? OPEN
          : switch (outcome.state()) {
            case "paused" ->
                new ChangeOutcome(
                    State.FAILED,
                    outcome.message() + " (retry with 'skep service update " + service + "')");
            case "completed" -> new ChangeOutcome(State.COMPLETED, "");
            case "failed" -> new ChangeOutcome(State.FAILED, outcome.message());
            case "superseded" -> new ChangeOutcome(State.SUPERSEDED, outcome.message());
            default -> OPEN;
          };
    }
  }

  /** Returns the failures of tasks that have terminated. */
  Stream<FailedTask> terminations() {
    return failures.stream().filter(failed -> !failed.task().awaitsHealthCheck());
  }

  /** Returns the progress of a service that was removed during the wait. */
  public static ServiceProgress removed(String service) {
    ChangeOutcome changeOutcome =
        new ChangeOutcome(ChangeOutcome.State.SUPERSEDED, "the service was removed");
    return new ServiceProgress(
        service, false, 0, 0, List.of(), Duration.ZERO, false, "", "", changeOutcome, List.of());
  }

  /**
   * The status of one slot.
   *
   * @param label the slot's label, such as {@code 1/3}, or the node name for a global service
   * @param state the state of its newest task; empty if it has no task yet
   * @param detail the node that runs the task, or the reason why it is not running
   * @param blocker the condition that blocks the slot
   * @param termination the slot's final outcome; {@code NONE} while it is active
   */
  public record Slot(
      String label, String state, String detail, Blocker blocker, Termination termination) {
    /** The condition that blocks the newest task of a slot. */
    public enum Blocker {
      /** The task is not blocked, or there is no task yet. */
      NONE,
      /** The task is assigned to a node but is still waiting to start. */
      WAITING,
      /**
       * The task is not assigned to a node, because no node is suitable or a prerequisite is
       * missing.
       */
      UNPLACED,
      /**
       * The Docker Engine rejected the task's configuration. The task is retried with backoff and
       * may succeed on another node or after the node is fixed.
       */
      REJECTED
    }

    /** The final outcome of a slot for which no more tasks will be created. */
    public enum Termination {
      NONE,
      COMPLETED,
      FAILED
    }
  }

  /**
   * Returns whether all slots have reached the desired state, even if a later change has since
   * modified the service.
   */
  public boolean isDone() {
    return (done >= total && !isPortUnavailable())
        || changeOutcome.state() == ChangeOutcome.State.COMPLETED;
  }

  /** Returns whether the service publishes a port that no node can open. */
  boolean isPortUnavailable() {
    return waitingOn.contains(ServiceView.PORT_UNAVAILABLE);
  }

  /** Returns whether the service publishes a port that some, but not all, nodes cannot open. */
  boolean isPortPartlyUnavailable() {
    return waitingOn.startsWith("port ") && !isPortUnavailable();
  }

  /** Returns whether the cluster still has something to start or retry for this service. */
  boolean hasPendingWork() {
    return isPortUnavailable() || !(isDone() || isStuck() || awaitsDependency());
  }

  private boolean awaitsDependency() {
    return waitingOn.contains(WaitPhrases.DEPENDENCY);
  }

  /** Returns whether the service is on its way to the desired state and is not blocked. */
  boolean isStarting() {
    return !(isDone() || isStuck() || isRejected() || hasUnplaced() || awaitsDependency());
  }

  /**
   * Returns whether all unfinished slots have failed permanently because their restart policy is
   * exhausted, or whether only an unavailable port remains.
   */
  public boolean isStuck() {
    long ended =
        slots.stream().filter(slot -> slot.termination() == Slot.Termination.FAILED).count();
    return !isDone() && done + ended >= total;
  }

  /**
   * Returns whether all unfinished slots have either failed or been rejected by the Docker Engine,
   * with at least one rejection.
   */
  public boolean isRejected() {
    long rejected = slots.stream().filter(slot -> slot.blocker() == Slot.Blocker.REJECTED).count();
    long ended =
        slots.stream().filter(slot -> slot.termination() == Slot.Termination.FAILED).count();
    return !isDone() && rejected > 0 && done + ended + rejected >= total;
  }

  /** Returns whether no task has been created for the desired spec yet. */
  public boolean hasNotStarted() {
    return slots.stream().allMatch(slot -> slot.state().isEmpty());
  }

  /** Returns whether an update keeps the old tasks because no node is suitable for new ones. */
  public boolean isWaitingForNode() {
    return waitingOn.startsWith(WaitPhrases.UPDATE)
        && waitingOn.contains(WaitPhrases.NO_SUITABLE_NODE);
  }

  /** Returns whether any task is waiting to be scheduled, or is not created for lack of a node. */
  public boolean hasUnplaced() {
    return isWaitingForNode()
        || slots.stream().anyMatch(slot -> slot.blocker() == Slot.Blocker.UNPLACED);
  }

  /**
   * Returns whether no task is making progress: every slot is running, blocked, finished or without
   * a task.
   */
  public boolean isIdle() {
    return slots.stream()
        .allMatch(slot ->
            slot.state().isEmpty()
                || slot.state().equals("running")
                || slot.blocker() != Slot.Blocker.NONE
                || slot.termination() != Slot.Termination.NONE);
  }

  /**
   * Returns the first slot that has not converged, for use in an error message. Slots with a known
   * reason come first.
   */
  public Optional<Slot> firstUnconvergedSlot() {
    return slots.stream()
        .filter(slot ->
            !slot.state().equals("running") && slot.termination() != Slot.Termination.COMPLETED)
        .min(Comparator.comparing(slot -> slot.detail().isEmpty()));
  }

  /** Computes the progress of a service from the daemon's view of the service and its tasks. */
  public static ServiceProgress of(ServiceView service, List<TaskView> tasks) {
    boolean job = service.mode().endsWith("-job");
    // The runs of a triggered job are not part of a deployment.
    boolean ignoresTasks = service.mode().equals(ServiceView.TRIGGERED_JOB);
    Map<String, List<TaskView>> bySlot = new TreeMap<>(NaturalOrder.ORDER);
    for (TaskView task : tasks) {
      if (!ignoresTasks
          && task.serviceId().equals(service.id())
          && !task.desired().equals("remove")) {
        bySlot.computeIfAbsent(slotOf(service, task), name -> new ArrayList<>()).add(task);
      }
    }
    Predicate<TaskView> isCurrent = currentTaskFilter(service);
    bySlot.values().removeIf(slot -> slot.stream().noneMatch(isCurrent));
    bySlot.values().forEach(slot -> slot.sort(NEWEST_FIRST));
    if (isGlobal(service)) {
      bySlot.values().removeIf(ServiceProgress::isRemovedFromNode);
    }
    long total = total(service, bySlot.size());
    List<Slot> slots = new ArrayList<>();
    for (List<TaskView> slot : bySlot.values()) {
      slots.add(slot(service, slot, isCurrent, slots.size() + 1, total));
    }
    while (slots.size() < total && service.mode().equals("replicated")) {
      slots.add(
          new Slot(
              label(slots.size() + 1, total), "", "", Slot.Blocker.NONE, Slot.Termination.NONE));
    }
    long done =
        job
            ? service.completed()
            : bySlot.values().stream().filter(slot -> isConverged(slot, isCurrent)).count();
    ChangeOutcome outcome = ChangeOutcome.of(service.name(), service.outcome());
    return new ServiceProgress(
        service.name(),
        job && !ignoresTasks,
        done,
        total,
        slots,
        job ? Duration.ZERO : monitor(service),
        hasStoppingTask(service, tasks),
        service.waitingOn(),
        rollback(service),
        outcome,
        outcome.isAbandoned()
            ? FailedTask.namedIn(outcome.reason(), tasks)
            : Stream.concat(lastFailures(bySlot, isCurrent).stream(), awaitingHealthCheck(bySlot))
                .toList());
  }

  private static Duration monitor(ServiceView service) {
    boolean publishes = service.ports().stream().anyMatch(port -> port.mode().equals("ingress"));
    return Duration.ofMillis(
        Math.max(service.monitorMillis(), publishes ? MIN_PORT_MONITOR.toMillis() : 0));
  }

  private static Stream<FailedTask> awaitingHealthCheck(Map<String, List<TaskView>> bySlot) {
    return bySlot.entrySet().stream()
        .map(slot -> new FailedTask(slot.getKey(), slot.getValue().getFirst()))
        .filter(newest -> newest.task().awaitsHealthCheck());
  }

  private static List<FailedTask> lastFailures(
      Map<String, List<TaskView>> bySlot, Predicate<TaskView> isCurrent) {
    return bySlot.entrySet().stream()
        .filter(slot -> !isConverged(slot.getValue(), isCurrent))
        .flatMap(slot ->
            slot.getValue().stream()
                .filter(isCurrent.and(task -> EXITED_STATES.contains(task.state())))
                .limit(1)
                .map(task -> new FailedTask(slot.getKey(), task)))
        .toList();
  }

  /**
   * Returns a predicate that matches up-to-date tasks. If an update is paused and the change being
   * waited on does not replace tasks, the predicate matches tasks with either the old or the new
   * spec.
   */
  private static Predicate<TaskView> currentTaskFilter(ServiceView service) {
    ServiceView.@Nullable Update update = service.update();
    ServiceView.@Nullable Outcome outcome = service.outcome();
    boolean acceptsBothSpecs =
        outcome != null
            && !outcome.replacesTasks()
            && update != null
            && update.state().endsWith("paused");
    return acceptsBothSpecs ? task -> true : TaskView::upToDate;
  }

  private static String rollback(ServiceView service) {
    ServiceView.@Nullable Update update = service.update();
    return update != null && update.state().equals("rollback_started") ? update.message() : "";
  }

  private static boolean hasStoppingTask(ServiceView service, List<TaskView> tasks) {
    return tasks.stream()
        .filter(task -> task.serviceId().equals(service.id()) && !task.node().isEmpty())
        .filter(task -> task.desired().equals("shutdown") || task.desired().equals("remove"))
        .anyMatch(task -> !TERMINAL_STATES.contains(task.state()));
  }

  private static boolean isGlobal(ServiceView service) {
    return service.mode().startsWith("global");
  }

  /**
   * Returns the key that identifies a task's slot. The name of a job task in slot 0 contains its
   * node, which can change between attempts.
   */
  private static String slotOf(ServiceView service, TaskView task) {
    boolean first = service.mode().equals("replicated-job") && task.slot() == 0;
    return first ? service.name() + ".0" : task.name();
  }

  /**
   * Returns whether a global service's task was shut down because its node is no longer eligible.
   * Such a slot does not count as missing.
   */
  private static boolean isRemovedFromNode(List<TaskView> slot) {
    return slot.stream().noneMatch(ServiceProgress::isDesired)
        && !EXITED_STATES.contains(slot.getFirst().state());
  }

  /** The terminal states that a task reaches without being shut down. */
  private static final Set<String> EXITED_STATES = Set.of("complete", "failed", "rejected");

  static final Set<String> TERMINAL_STATES =
      Set.of("complete", "shutdown", "failed", "rejected", "remove", "orphaned");

  private static final Comparator<TaskView> NEWEST_FIRST =
      Comparator.comparing(TaskView::createdAt).reversed();

  private static long total(ServiceView service, int slots) {
    return switch (service.mode()) {
      case "replicated-job", ServiceView.TRIGGERED_JOB -> service.total();
      case "global-job" -> service.desired() + service.completed();
      case "global" -> Math.max(service.desired(), slots);
      default -> service.desired();
    };
  }

  private static boolean isConverged(List<TaskView> slot, Predicate<TaskView> isCurrent) {
    return slot.stream()
            .anyMatch(task ->
                isCurrent.test(task)
                    && task.desired().equals("running")
                    && task.state().equals("running"))
        || termination(slot, isCurrent) == Slot.Termination.COMPLETED;
  }

  private static Slot slot(
      ServiceView service,
      List<TaskView> slot,
      Predicate<TaskView> isCurrent,
      int number,
      long total) {
    TaskView newest = slot.stream().filter(isCurrent).findFirst().orElseThrow();
    boolean global = isGlobal(service);
    String label = global && !newest.node().isEmpty() ? newest.node() : label(number, total);
    String reason =
        slot.stream()
            .filter(isCurrent)
            // Errors of a task that was shut down do not apply to its replacement.
            .filter(task -> !task.state().equals("shutdown"))
            .map(task -> task.error().isEmpty() ? task.waitingOn() : task.error())
            .filter(text -> !text.isEmpty())
            .findFirst()
            .orElse("");
    String detail = newest.state().equals("running") ? global ? "" : newest.node() : reason;
    return new Slot(
        label,
        newest.state(),
        Strings.oneLine(detail),
        isRejected(slot, isCurrent) ? Slot.Blocker.REJECTED : blocker(newest),
        termination(slot, isCurrent));
  }

  /**
   * Returns whether the Docker Engine rejected the slot's most recently terminated task. While a
   * retry is in progress, that task is the only source of this information.
   */
  private static boolean isRejected(List<TaskView> slot, Predicate<TaskView> isCurrent) {
    return slot.stream().noneMatch(task -> task.state().equals("running"))
        && slot.stream()
            .filter(isCurrent.and(task -> EXITED_STATES.contains(task.state())))
            .findFirst()
            .filter(TaskView::misconfigured)
            .isPresent();
  }

  private static Slot.Blocker blocker(TaskView task) {
    // A task that waits for its health check is still making progress.
    if (task.waitingOn().isEmpty() || task.state().equals("running") || task.awaitsHealthCheck()) {
      return Slot.Blocker.NONE;
    }
    return task.node().isEmpty() ? Slot.Blocker.UNPLACED : Slot.Blocker.WAITING;
  }

  /**
   * Returns the slot's final outcome. A slot is finished when its newest task is up to date and
   * none of its up-to-date tasks has the desired state running. After an abandoned update, the slot
   * may still have its previous task.
   */
  private static Slot.Termination termination(List<TaskView> slot, Predicate<TaskView> isCurrent) {
    boolean ended = slot.stream().filter(isCurrent).noneMatch(ServiceProgress::isDesired);
    TaskView newest = slot.getFirst();
    if (!ended || !isCurrent.test(newest)) {
      return Slot.Termination.NONE;
    }
    return newest.state().equals("complete") ? Slot.Termination.COMPLETED : Slot.Termination.FAILED;
  }

  private static boolean isDesired(TaskView task) {
    boolean completed = task.desired().equals("complete") && task.state().equals("complete");
    return !task.desired().equals("shutdown") && !completed;
  }

  private static String label(int number, long total) {
    return number + "/" + total;
  }
}
