package dev.skep.controllers.slots;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The dependency gate of a service, which holds back its tasks until its {@code depends_on}
 * conditions, and those of its stack, are met.
 *
 * <p>The gate only orders startup and never stops running tasks. It is evaluated for each service
 * change that creates new tasks, and stays open once a task of that change has been allowed to
 * start. While the gate is closed:
 *
 * <ul>
 *   <li>tasks in new slots are created, scheduled and prepared, but not started
 *   <li>a rolling update changes no slots
 *   <li>terminated tasks are replaced with their previous revision
 * </ul>
 *
 * <p>A spec that is superseded before its gate has opened never starts. Its dependencies may have
 * been rolled back, and their next version belongs to the newer spec.
 *
 * <p>Rollbacks bypass the gate, because they must not depend on a service that might be broken.
 * Controllers check the gate before they start a task, and {@link Dependents} determines when to
 * check it again.
 *
 * <p>The gate of a one-off task is always closed, so no controller can run its command a second
 * time.
 *
 * @param unmet the dependencies whose conditions are not met; empty if the gate is open
 */
public record DependencyGate(List<Unmet> unmet) {
  /** An open dependency gate, meaning that there are no unmet dependencies. */
  public static final DependencyGate OPEN = new DependencyGate(List.of());

  public DependencyGate {
    unmet = List.copyOf(unmet);
  }

  /**
   * A dependency whose condition is not met.
   *
   * @param service the name of the service that is depended on, or empty if only a user can meet it
   * @param reason the condition and its progress
   */
  public record Unmet(String service, Reason reason) {
    /** Returns whether the dependency was rolled back from the spec that is awaited. */
    public boolean isRolledBack() {
      return reason.is(ReasonCode.DEPENDENCY_ROLLED_BACK)
          || reason.is(ReasonCode.DEPENDENCY_STACK_ROLLED_BACK);
    }
  }

  /** Returns whether tasks are allowed to start. */
  public boolean isOpen() {
    return unmet.isEmpty();
  }

  /**
   * Returns whether the gate stays closed until someone fixes a failed dependency. A Git source
   * that has not applied the same commit yet may still do that.
   */
  public boolean awaitsFix(Predicate<Unmet> hasFailed) {
    return unmet.stream().noneMatch(it -> it.reason().is(ReasonCode.DEPENDENCY_SOURCE_BEHIND))
        && unmet.stream().anyMatch(hasFailed);
  }

  /** Returns the wait reason, or empty if the gate is open. */
  public Optional<Reason> reason() {
    Object others = unmet.size() > 1 ? unmet.size() - 1 : "";
    return unmet.stream()
        .findFirst()
        .map(first -> ReasonCode.DEPENDENCIES_UNMET.of(others).causedBy(first.reason()));
  }

  /** Returns the message of the wait reason, or an empty string if the gate is open. */
  public String message() {
    return reason().map(Reason::message).orElse("");
  }

  /**
   * Evaluates the dependency gate for a service revision.
   *
   * @param service a service that is not being removed
   * @param revision the current revision, or an earlier one whose tasks can still be started
   */
  public static DependencyGate of(ClusterState state, Service service, ServiceRevision revision) {
    return bypassesGate(service, revision)
        ? OPEN
        : of(
            state,
            service,
            revision,
            Slot.all(state, service.id()),
            RolloutAttempts.of(state, service, revision));
  }

  /**
   * Evaluates the dependency gate for a service revision, reusing data that the caller has already
   * computed.
   *
   * @param slots all slots that have tasks
   * @param attempts identifies the tasks that count for this revision
   */
  public static DependencyGate of(
      ClusterState state,
      Service service,
      ServiceRevision revision,
      List<Slot> slots,
      RolloutAttempts attempts) {
    if (service.isOneOff()) {
      String name = service.meta().name();
      return new DependencyGate(List.of(new Unmet(name, ReasonCode.ONE_OFF_NOT_STARTED.of(name))));
    }
    if (bypassesGate(service, revision) || hasStartedTask(slots, attempts)) {
      return OPEN;
    }
    ServiceSpec awaiting = awaitingSpec(state, service, revision, slots);
    Stream<Unmet> inStack =
        revision.spec().dependencies().stream()
            .flatMap(dependency ->
                describeIfRolledBack(state, dependency, awaiting)
                    .or(() -> describeIfUnmet(state, service, dependency))
                    .stream()
                    .map(reason -> new Unmet(dependency.service(), reason)));
    // The rollback of this stack must not depend on another one that might be broken.
    Stream<Unmet> inOtherStacks =
        StackDependency.of(revision.spec())
            .filter(_ -> !ServiceRevision.Cause.isStackRollback(revision.cause()))
            .flatMap(dependency -> StackCondition.unmet(state, revision.spec(), dependency));
    return new DependencyGate(Stream.concat(inOtherStacks, inStack).distinct().toList());
  }

  /**
   * Returns the spec whose wait a revision continues. A direct change keeps the rest of the applied
   * spec, so it waits in its place, unless that spec has started or has been rolled back.
   */
  private static ServiceSpec awaitingSpec(
      ClusterState state, Service service, ServiceRevision revision, List<Slot> slots) {
    return StackHistory.of(state, revision.spec())
        .latestApplied(service)
        .filter(applied -> applied.number() < revision.number())
        .filter(applied -> !service.wasRolledBackFrom(applied.number()))
        .filter(applied ->
            slots.stream()
                .flatMap(slot -> slot.tasks().stream().map(PlacedTask::task))
                .filter(DependencyGate::wasAllowedToStart)
                .flatMap(task -> state.serviceRevision(task.revision()).stream())
                .allMatch(started -> started.number() < applied.number()))
        .orElse(revision)
        .spec();
  }

  /**
   * The update of a dependency in the same disruption group waits for this service's unavailable
   * members, so they cannot wait for that update. The dependency's earlier tasks then count. A
   * member that runs but is not ready does not wait at all, because the dependency may need it to
   * become ready. One-time work has no budget, so it is always awaited, and so is an update whose
   * new tasks all serve.
   */
  private static Optional<Reason> describeIfUnmet(
      ClusterState state, Service service, Dependency dependency) {
    Optional<Reason> monitored = describeIfMonitored(state, dependency);
    if (monitored.isPresent() && DependencyCondition.servesCurrentSpec(state, dependency)) {
      return monitored;
    }
    List<Slot> unavailable =
        DisruptionBudget.servicesSharing(state, service)
            .filter(other -> other.meta().name().equals(dependency.service()))
            .flatMap(_ -> DisruptionBudget.of(state, service.id()).stream())
            .flatMap(budget -> budget.unavailable().stream())
            .filter(it ->
                it.service().id().equals(service.id())
                    && it.status() == BudgetMember.Status.UNAVAILABLE)
            .map(BudgetMember::slot)
            .toList();
    return unavailable.stream()
            .flatMap(slot -> slot.desiredTasks().stream())
            .anyMatch(placed -> placed.task().status().awaitsReadiness())
        ? Optional.empty()
        : DependencyCondition.describeIfUnmet(state, dependency, !unavailable.isEmpty())
            .or(() -> monitored.filter(_ -> unavailable.isEmpty()));
  }

  /** A required dependency can meet its condition, and then be rolled back automatically. */
  private static Optional<Reason> describeIfMonitored(ClusterState state, Dependency dependency) {
    return state
        .serviceByName(dependency.service())
        .filter(_ -> dependency.required())
        .filter(_ -> dependency.condition() != Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY)
        .filter(
            it -> it.update() != null && it.update().isInProgress() && !it.update().isRollback())
        .flatMap(it -> state.spec(it.id()))
        .filter(spec -> spec.update().onFailure() == FailureAction.ROLLBACK)
        .map(_ -> ReasonCode.DEPENDENCY_UPDATING.of(dependency.service()));
  }

  /**
   * The restored tasks of a required dependency do not release the spec that awaited its update.
   */
  private static Optional<Reason> describeIfRolledBack(
      ClusterState state, Dependency dependency, ServiceSpec dependent) {
    return state
        .serviceByName(dependency.service())
        .filter(_ -> dependency.required())
        .filter(target -> StackHistory.of(state, dependent).isRolledBackUnder(target, dependent))
        .map(_ -> ReasonCode.DEPENDENCY_ROLLED_BACK.of(dependency.service()));
  }

  /** Returns whether a revision has no gate, or its gate has already let a task start. */
  public static boolean hasOpened(ClusterState state, Service service, ServiceRevision revision) {
    return bypassesGate(service, revision)
        || StackHistory.of(state, revision.spec())
            .limitedTo(service)
            .hasConvergedWith(revision.spec())
        || hasStartedTask(
            Slot.all(state, service.id()), RolloutAttempts.of(state, service, revision));
  }

  private static boolean bypassesGate(Service service, ServiceRevision revision) {
    return !service.isOneOff()
        && (!revision.spec().hasDependencies() || hasRolloutStarted(service, revision));
  }

  /**
   * Returns whether an update or rollback to the revision has started. An update starts only when
   * the gate is open and is not blocked afterward, and a rollback bypasses the gate.
   */
  private static boolean hasRolloutStarted(Service service, ServiceRevision revision) {
    return Optional.ofNullable(service.update())
        .filter(update -> update.revision().equals(revision.id()))
        .isPresent();
  }

  /**
   * Returns whether a task with this spec has already been allowed to start, in which case the
   * dependency gate stays open. A task is ignored if its slot has since run a different spec.
   */
  private static boolean hasStartedTask(List<Slot> slots, RolloutAttempts attempts) {
    return slots.stream()
        .anyMatch(slot -> {
          List<Task> tasks =
              slot.retainedTasks().reversed().stream().map(PlacedTask::task).toList();
          return Stream.concat(
                  tasks.stream().takeWhile(task -> attempts.represents(task, slot)),
                  tasks.stream().filter(task -> attempts.hasLatestSpecOf(slot, task)))
              .anyMatch(DependencyGate::wasAllowedToStart);
        });
  }

  private static boolean wasAllowedToStart(Task task) {
    return task.desired() == TaskState.RUNNING
        || task.desired() == TaskState.COMPLETE
        || task.status().runningSince() != null;
  }
}
