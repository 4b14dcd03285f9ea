package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.simulation.SimEngine.Phase;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks whether the cluster has converged. It has converged when:
 *
 * <ul>
 *   <li>each service runs its replicas on eligible nodes or has a wait reason,
 *   <li>all removed objects have been deleted,
 *   <li>hosts run exactly the containers that the state assigns to them, and
 *   <li>another reconciliation pass produces no changes.
 * </ul>
 */
final class ConvergenceCheck {
  /** Maximum age of a node's last heartbeat, in milliseconds. Heartbeats are sent every second. */
  private static final long MAX_HEARTBEAT_AGE = 2_000;

  /** Grace period for work that became due so recently that it may still be in progress. */
  private static final Duration IN_PROGRESS_GRACE = Duration.ofSeconds(1);

  private final SimWorld world;
  private final ClusterState state;
  private final List<String> problems = new ArrayList<>();

  private ConvergenceCheck(SimWorld world) {
    this.world = world;
    state = world.consensus().state();
  }

  /** Returns the remaining problems, or an empty list if the cluster has converged. */
  static List<String> problems(SimWorld world) {
    ConvergenceCheck check = new ConvergenceCheck(world);
    check.checkNodes();
    check
        .state
        .services()
        .sorted(Comparator.comparing(Service::id))
        .forEach(new ServiceConvergenceCheck(check.state, check.problems)::check);
    check.checkGarbageCollection();
    check.checkContainers();
    world.invariants().checkConvergence(world, check::addProblem);
    if (check.problems.isEmpty()) {
      check.checkPlans();
    }
    return check.problems;
  }

  private void addProblem(String description) {
    problems.add(description);
  }

  private void checkNodes() {
    for (SimHost host : world.hosts()) {
      Optional<Node> node = state.node(host.node());
      if (!SimMembershipReconciler.isInSync(world, host, state)) {
        addProblem(host.name() + " has an actual role that does not match the cluster state");
      }
      if (host.isMember() && node.isPresent()) {
        Node.State nodeState = node.get().status().state();
        if (nodeState != Node.State.READY) {
          addProblem("node " + host.name() + " is " + nodeState);
        }
        if (node.get().status().heldUntil() != null) {
          addProblem("node " + host.name() + " is still held back by flap damping");
        }
        if (node.get().status().leasesExtendedAt() != null) {
          addProblem("node " + host.name() + " still has extended leases");
        }
        if (leader(world)
            .filter(dispatcher -> dispatcher.heartbeatAge(host.node()) < MAX_HEARTBEAT_AGE)
            .isEmpty()) {
          addProblem("node " + host.name() + " has not sent a recent heartbeat");
        }
      }
    }
  }

  private void checkGarbageCollection() {
    Set<Id> referenced = ReferenceInvariant.referencedRevisions(state);
    state
        .resources(dev.skep.api.value.Kind.SERVICE_REVISION)
        .map(dev.skep.api.model.ServiceRevision.class::cast)
        .filter(revision -> !referenced.contains(revision.id()))
        .forEach(revision -> addProblem("unreferenced service revision " + revision.id()));
    state
        .resources(dev.skep.api.value.Kind.STACK)
        .map(dev.skep.api.model.Stack.class::cast)
        .filter(dev.skep.api.model.Stack::isRemoving)
        .forEach(stack -> addProblem("stack " + stack.meta().name() + " is still being removed"));
    state
        .tasks()
        .filter(task -> task.node() != null && state.node(task.node()).isEmpty())
        .filter(task -> !task.shouldRun() && SingletonFence.mayHoldLease(state, task))
        .forEach(task -> addProblem("task " + task.id() + " of a removed node may hold a lease"));
  }

  private void checkContainers() {
    for (SimHost host : world.hosts()) {
      Set<Id> running =
          host.engine().containers().stream()
              .filter(container -> container.phase() == Phase.RUNNING)
              .map(container -> container.task().id())
              .collect(Collectors.toSet());
      Set<Id> assigned =
          host.isMember()
              ? state
                  .tasksOnNode(host.node())
                  .filter(Task::shouldRun)
                  .filter(task -> task.desired() != TaskState.READY)
                  .filter(task -> !task.state().isTerminal())
                  .map(Task::id)
                  .collect(Collectors.toSet())
              : Set.of();
      if (!running.equals(assigned)) {
        addProblem(
            host.name() + " runs " + running + ", but the cluster state assigns " + assigned);
      }
      host.engine().containers().stream()
          .filter(container -> state.task(container.task().id()).isEmpty())
          .forEach(container ->
              addProblem(
                  host.name()
                      + " still has a container for deleted task "
                      + container.task().id()));
      if (host.isPulling()) {
        addProblem(host.name() + " is waiting for an image pull");
      }
    }
  }

  /** Returns the dispatcher of the leader, if a manager knows that it is the leader. */
  static Optional<SimDispatcher> leader(SimWorld world) {
    return world
        .consensus()
        .leader()
        .flatMap(store -> world.managerAt(store.host().name()))
        .filter(manager -> manager.store().leadership().view().isSelf())
        .flatMap(SimManager::dispatcher);
  }

  private void checkPlans() {
    Optional<SimDispatcher> leader = leader(world);
    if (leader.isEmpty()) {
      addProblem("the cluster has no leader");
      return;
    }
    Instant now = leader.get().now().minus(IN_PROGRESS_GRACE);
    Observations observations =
        leader.get().observations().withSince(now.minus(Duration.ofMinutes(1)));
    world.controllers().forEach(controller -> checkPlans(controller, observations, now));
  }

  private <K, S> void checkPlans(
      Controller<K, S> controller, Observations observations, Instant now) {
    for (K key : controller.allKeys(state, observations).toList()) {
      Plan plan =
          controller
              .observe(state, observations, key)
              .map(s -> controller.plan(s, now))
              .orElse(Plan.empty());
      if (!plan.mutations().isEmpty()) {
        addProblem(controller.name() + " still plans mutations: " + plan.mutations());
      }
      for (WaitReason waitReason : plan.waitReasons()) {
        if (!state.waitReason(waitReason.object()).equals(waitReason.reason())) {
          addProblem(controller.name() + " still plans to set a wait reason: " + waitReason);
        }
      }
    }
  }
}
