package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@code depends_on} ordering. A task may start only if one of the following is true:
 *
 * <ul>
 *   <li>Its dependencies were satisfied at some point since its spec, or the service's current
 *       spec, was submitted.
 *   <li>A task with the same task configuration as either spec has already started.
 * </ul>
 *
 * <p>The check inspects the tasks directly and does not rely on the controllers' dependency gates.
 */
final class DependencyInvariant implements Invariant {
  /** Revisions whose dependencies have been satisfied at least once. */
  private final Set<Id> satisfiedRevisions = new HashSet<>();

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Task task) when isAllowedToStart(task) -> checkTaskStart(task, commit);
        case Change.Updated(Task before, Task after)
            when !isAllowedToStart(before) && isAllowedToStart(after) ->
            checkTaskStart(after, commit);
        case Change.Updated(Service before, Service after) when startsUpdate(before, after) ->
            checkUpdateStart(after, commit);
        case Change.Deleted(ServiceRevision deleted) -> satisfiedRevisions.remove(deleted.id());
        default -> {}
      }
    }
    recordSatisfied(commit);
  }

  /**
   * Records the revisions whose dependencies are now satisfied, since any plan based on this state
   * may rely on that. A service is rechecked only after a change to the service, one of its
   * dependencies or any node.
   */
  private void recordSatisfied(Commit commit) {
    ClusterState state = commit.after();
    Set<String> changedServices = new HashSet<>();
    boolean nodeChanged = false;
    for (Change change : commit.committed().changes()) {
      switch (change.resource()) {
        case Task task ->
            state.service(task.service()).map(s -> s.meta().name()).ifPresent(changedServices::add);
        case Service service -> changedServices.add(service.meta().name());
        case Node ignored -> nodeChanged = true;
        case null, default -> {}
      }
    }
    if (changedServices.isEmpty() && !nodeChanged) {
      return;
    }
    boolean checkAll = nodeChanged;
    state
        .services()
        .filter(
            service -> !service.isRemoving() && !satisfiedRevisions.contains(service.revision()))
        .forEach(service -> {
          ServiceSpec spec = state.spec(service.id()).orElseThrow();
          boolean affected =
              checkAll
                  || changedServices.contains(service.meta().name())
                  || spec.dependencies().stream()
                      .anyMatch(d -> changedServices.contains(d.service()));
          if (affected && (mayStart(state, service, spec) || wasSatisfied(state, service, spec))) {
            satisfiedRevisions.add(service.revision());
          }
        });
  }

  /**
   * Returns whether the change starts an update. Carrying an update over to a later revision with
   * the same task configuration does not count.
   */
  private static boolean startsUpdate(Service before, Service after) {
    @Nullable UpdateStatus update = after.update();
    return update != null
        && update.state() == UpdateStatus.State.UPDATING
        && before.update() == null
        && before.revision().equals(after.revision());
  }

  private void checkUpdateStart(Service service, Commit commit) {
    ServiceSpec spec = commit.after().spec(service.id()).orElseThrow();
    boolean hasStarted =
        commit
            .before()
            .tasksOfService(service.id())
            .anyMatch(task -> mayHaveRun(task) && hasSameTaskConfig(task, spec, commit.before()));
    if (!spec.dependencies().isEmpty()
        && !satisfiedRevisions.contains(service.revision())
        && !hasStarted) {
      throw new InvariantViolation(
          "updates wait for dependencies", service.meta().name() + " started updating too early");
    }
  }

  private static boolean hasSameTaskConfig(Task task, ServiceSpec spec, ClusterState state) {
    return state.serviceRevision(task.revision()).orElseThrow().spec().hasSameTaskConfig(spec);
  }

  /**
   * Returns whether the dependencies were satisfied for an earlier revision with the same task
   * configuration.
   */
  private boolean wasSatisfied(ClusterState state, Service service, ServiceSpec spec) {
    return state
        .revisionsOf(service.id())
        .anyMatch(r -> satisfiedRevisions.contains(r.id()) && r.spec().hasSameTaskConfig(spec));
  }

  private static boolean isAllowedToStart(Task task) {
    return task.desired() == TaskState.RUNNING || task.desired() == TaskState.COMPLETE;
  }

  private static boolean mayHaveRun(Task task) {
    return isAllowedToStart(task) || task.status().runningSince() != null;
  }

  private void checkTaskStart(Task task, Commit commit) {
    Optional<Service> service = commit.after().service(task.service());
    boolean isRolledOut =
        service
            .map(Service::update)
            .filter(update -> update.revision().equals(task.revision()))
            .isPresent();
    boolean currentIsSatisfied =
        // A plan can be based on a spec that is replaced before the plan is committed.
        Stream.concat(
                Stream.of(commit.after()),
                commit.planned().map(PlannedTransaction::baseState).stream())
            .flatMap(state -> state.service(task.service()).stream())
            .map(Service::revision)
            .anyMatch(satisfiedRevisions::contains);
    if (isRolledOut || currentIsSatisfied || satisfiedRevisions.contains(task.revision())) {
      return;
    }
    ServiceSpec spec = commit.after().serviceRevision(task.revision()).orElseThrow().spec();
    boolean currentHasStarted =
        commit
            .after()
            .spec(task.service())
            .filter(current -> hasStarted(task, current, commit.before()))
            .isPresent();
    if (!spec.dependencies().isEmpty()
        && !currentHasStarted
        && !hasStarted(task, spec, commit.before())
        && !wasSatisfiedWhenPlanned(service, spec, commit)) {
      throw new InvariantViolation(
          "tasks wait for dependencies", TraceFormatter.describe(task) + " started too early");
    }
  }

  /**
   * Returns whether the dependencies of the task's own spec, which may be an earlier one, were
   * satisfied when the plan was computed.
   */
  private static boolean wasSatisfiedWhenPlanned(
      Optional<Service> service, ServiceSpec spec, Commit commit) {
    ClusterState state =
        commit.planned().map(PlannedTransaction::baseState).orElse(commit.before());
    return service.filter(found -> mayStart(state, found, spec)).isPresent();
  }

  private static boolean hasStarted(Task task, ServiceSpec spec, ClusterState state) {
    return state
        .tasksOfService(task.service())
        .filter(DependencyInvariant::mayHaveRun)
        .anyMatch(other -> hasSameTaskConfig(other, spec, state));
  }

  /**
   * Returns whether the service's dependencies are satisfied. Rollbacks do not wait for
   * dependencies.
   *
   * @param counts selects the tasks that can meet a condition
   */
  private static boolean dependenciesSatisfied(
      ClusterState state, Service service, ServiceSpec spec, Predicate<Task> counts) {
    @Nullable UpdateStatus update = service.update();
    boolean isRollback =
        update != null && update.isRollback() && update.revision().equals(service.revision());
    return isRollback || spec.dependencies().stream().allMatch(d -> isMet(state, d, counts));
  }

  /**
   * A dependency in the same disruption group waits for unavailable members, so they need not wait
   * for it.
   */
  private static boolean mayStart(ClusterState state, Service service, ServiceSpec spec) {
    // An earlier attempt can hide that the current one of an optional dependency has been
    // abandoned.
    return dependenciesSatisfied(state, service, spec, _ -> true)
        || dependenciesSatisfied(state, service, spec, task -> !isEarlierAttempt(state, task))
        || BudgetOracle.of(state, service.id())
            .filter(budget -> budget.countUnavailable(service, _ -> false) > 0)
            .filter(budget ->
                spec.dependencies().stream()
                    .allMatch(dependency ->
                        isMet(state, dependency, _ -> true)
                            || budget.services().stream()
                                .anyMatch(it -> it.meta().name().equals(dependency.service()))))
            .isPresent();
  }

  /**
   * Returns whether a service must start its tasks. It may keep waiting, and say so, while a
   * required dependency is rolled back from the spec in the latest revision of their stack.
   */
  static boolean mustStart(ClusterState state, Service service, ServiceSpec spec) {
    boolean reportsRollback =
        Stream.concat(Stream.of(service.id()), state.tasksOfService(service.id()).map(Task::id))
            .flatMap(id -> state.waitReason(id).stream())
            .anyMatch(reason -> reason.has(ReasonCode.DEPENDENCY_ROLLED_BACK));
    return dependenciesSatisfied(state, service, spec, task -> !isEarlierAttempt(state, task))
        && !(reportsRollback
            && spec.dependencies().stream().anyMatch(d -> isRolledBack(state, spec, d)));
  }

  /**
   * Returns whether a task ended before the current rollout, and its slot got another spec later.
   */
  private static boolean isEarlierAttempt(ClusterState state, Task task) {
    ServiceSpec spec = state.serviceRevision(task.revision()).orElseThrow().spec();
    long ended = task.abandonedInRevision();
    return ended != 0
        && ended <= state.service(task.service()).orElseThrow().rollout()
        && state
            .tasksInSlot(task.service(), task.slotKey())
            .filter(other -> !hasSameTaskConfig(other, spec, state))
            .anyMatch(other -> other.shouldRun() || other.abandonedInRevision() > ended);
  }

  private static boolean isRolledBack(ClusterState state, ServiceSpec spec, Dependency dependency) {
    Optional<Stack.Revision> latest =
        state.stackByName(Stack.nameIn(spec.labels())).flatMap(Stack::current);
    Optional<ServiceRevision> applied =
        latest.map(it -> it.services().get(dependency.service())).flatMap(state::serviceRevision);
    boolean failed = latest.filter(it -> it.status().outcome().isFailure()).isPresent();
    return state
        .serviceByName(dependency.service())
        .filter(_ -> dependency.required())
        .filter(found ->
            found.wasRolledBack()
                || (found.update() != null && found.update().isRollback())
                || applied.filter(it -> found.wasRolledBackFrom(it.number())).isPresent()
                || applied
                    .filter(it -> failed && found.mayHaveDroppedRolloutOf(it.number()))
                    .isPresent()
                || hasAppliedTemplate(state, found))
        .flatMap(found -> state.spec(found.id()))
        .flatMap(restored -> applied.filter(it -> !it.spec().hasSameTaskConfig(restored)))
        .isPresent();
  }

  /** Returns whether a stack revision has a service's task template, ignoring forced updates. */
  private static boolean hasAppliedTemplate(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return state.stackByName(Stack.nameIn(spec.labels())).stream()
        .flatMap(stack -> stack.revisions().stream())
        .flatMap(applied -> Stream.ofNullable(applied.services().get(spec.name())))
        .flatMap(id -> state.serviceRevision(id).stream())
        .anyMatch(it -> it.spec().withForceUpdateOf(spec).hasSameTaskConfig(spec));
  }

  private static boolean isMet(ClusterState state, Dependency dependency, Predicate<Task> counts) {
    Optional<Service> named = state.serviceByName(dependency.service());
    if (named.isEmpty()) {
      return !dependency.required();
    }
    ServiceSpec spec = state.spec(named.get().id()).orElseThrow();
    Set<SlotKey> nodeSlots = nodeSlots(state, named.get(), spec);
    List<Task> tasks =
        state
            .tasksOfService(named.get().id())
            .filter(task -> task.desired() != TaskState.REMOVE)
            .filter(task ->
                task.slotNode() == null
                    || nodeSlots.isEmpty()
                    || nodeSlots.contains(task.slotKey()))
            .toList();
    List<Task> upToDate =
        tasks.stream().filter(task -> hasSameTaskConfig(task, spec, state)).toList();
    Set<SlotKey> met =
        upToDate.stream()
            .filter(task -> counts.test(task) && meetsCondition(task, dependency.condition()))
            .map(Task::slotKey)
            .collect(Collectors.toSet());
    Set<SlotKey> pending =
        tasks.stream().filter(Task::shouldRun).map(Task::slotKey).collect(Collectors.toSet());
    // A task that was never assigned to a node was canceled, so its slot does not count as
    // abandoned.
    boolean abandoned =
        newest(tasks)
            .filter(task -> task.state().isTerminal())
            .filter(task -> upToDate.contains(task) || named.get().hasPausedUpdate())
            .map(Task::slotKey)
            .anyMatch(slot -> !met.contains(slot) && !pending.contains(slot));
    long nodeCount = Math.max(nodeSlots.size(), dependency.required() ? 1 : 0);
    return met.size() >= requiredTaskCount(spec.mode(), dependency.condition(), nodeCount)
        || (abandoned && !dependency.required());
  }

  /** Returns the most recent task of each slot. */
  private static Stream<Task> newest(List<Task> tasks) {
    return tasks.stream()
        .collect(
            Collectors.toMap(
                Task::slotKey,
                Function.identity(),
                BinaryOperator.maxBy(Comparator.comparingLong(task -> task.meta().version()))))
        .values()
        .stream();
  }

  /** Returns the slots in which a global service or job has a task or should get one. */
  private static Set<SlotKey> nodeSlots(ClusterState state, Service service, ServiceSpec spec) {
    Stream<SlotKey> eligible =
        state
            .nodes()
            .filter(node -> !node.evictsTasks() && node.availability() == Availability.ACTIVE)
            .filter(node -> PlacementOracle.allows(spec, node))
            .map(node -> SlotKey.forNode(node.id()));
    Stream<SlotKey> used =
        state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && !state.awaitsNode(task))
            .map(Task::slotKey);
    return Stream.concat(eligible, used).collect(Collectors.toSet());
  }

  private static long requiredTaskCount(Mode mode, Dependency.Condition condition, long nodeCount) {
    return switch (mode) {
      case Mode.Replicated replicated -> replicated.replicas();
      case Mode.ReplicatedJob job ->
          condition == Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY
              ? job.totalCompletions()
              : Math.min(job.maxConcurrent(), job.totalCompletions());
      case Mode.Global _, Mode.GlobalJob _ -> nodeCount;
    };
  }

  private static boolean meetsCondition(Task task, Dependency.Condition condition) {
    return switch (condition) {
      case SERVICE_STARTED -> task.status().runningSince() != null;
      case SERVICE_HEALTHY -> task.shouldRun() && task.state() == TaskState.RUNNING;
      case SERVICE_COMPLETED_SUCCESSFULLY -> task.state() == TaskState.COMPLETE;
    };
  }
}
