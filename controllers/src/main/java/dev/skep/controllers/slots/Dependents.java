package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.placement.NodeEligibility;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the services whose dependency gate might have changed. */
public final class Dependents {
  private Dependents() {}

  /**
   * Returns the services whose dependency gates must be reevaluated after a change: the dependents
   * of a service that made progress, and a service whose own spec changed.
   *
   * @param state a state that includes the change
   */
  public static List<Service> affectedBy(Change change, ClusterState state) {
    return switch (change) {
      // A running task that an update keeps opens the gate of its new revision.
      case Change.Updated(Task before, Task after)
          when !before.revision().equals(after.revision()) ->
          Stream.concat(
                  state.service(after.service()).filter(service -> !service.isRemoving()).stream(),
                  dependentsOf(after.service(), state).stream())
              .toList();
      case Change.Updated(Task before, Task after) when hasProgressed(before, after) ->
          dependentsOf(after.service(), state);
      // A slot that receives a new task is no longer abandoned, which can change the wait reason.
      case Change.Created(Task task) -> dependentsOf(task.service(), state);
      case Change.Deleted(Task task) -> dependentsOf(task.service(), state);
      case Change.Created(Service service) -> state.allDependents(service);
      case Change.Updated(Service before, Service after) when !before.equals(after) -> {
        List<Service> affected = new ArrayList<>();
        if (!after.isRemoving()) {
          affected.add(after);
        }
        affected.addAll(state.allDependents(before));
        yield affected;
      }
      // An apply can accept the spec of a rolled-back dependency without changing any service.
      case Change.Updated(Stack before, Stack after) ->
          after.current().stream()
              .flatMap(applied -> applied.services().keySet().stream().sorted())
              .flatMap(name -> state.serviceByName(name).stream())
              .filter(new StackHistory(state, before.revisions())::mayHoldDependents)
              .flatMap(service -> state.allDependents(service).stream())
              .toList();
      case Change.Updated(GitSource before, GitSource after)
          when !before.syncs().equals(after.syncs()) || !before.spec().equals(after.spec()) ->
          withStackDependencies(state);
      case Change.Deleted(GitSource _) -> withStackDependencies(state);
      case Change.Updated(Node before, Node after)
          when NodeEligibility.isAffectedBy(before, after) ->
          Stream.concat(state.tasksOnNode(after.id()).map(Task::service), globalServices(state))
              .distinct()
              .flatMap(service -> dependentsOf(service, state).stream())
              .toList();
      case Change.Deleted(Node ignored) ->
          globalServices(state).flatMap(service -> dependentsOf(service, state).stream()).toList();
      default -> List.of();
    };
  }

  private static List<Service> withStackDependencies(ClusterState state) {
    return state
        .activeServices()
        .filter(it -> !state.spec(it.id()).orElseThrow().stackDependencies().isEmpty())
        .toList();
  }

  /**
   * Returns the global services and global jobs. Their required task count depends on all nodes,
   * including nodes that have no task.
   */
  private static Stream<Id> globalServices(ClusterState state) {
    return state
        .services()
        .map(Service::id)
        .filter(id ->
            state
                .spec(id)
                .map(ServiceSpec::mode)
                .filter(mode -> mode instanceof Mode.Global || mode instanceof Mode.GlobalJob)
                .isPresent());
  }

  /**
   * Returns whether a task changed in a way that affects dependents. This includes losing its node,
   * because wait reasons contain task names, which can include the node's name.
   */
  private static boolean hasProgressed(Task before, Task after) {
    return before.state() != after.state()
        || before.isServing() != after.isServing()
        || before.desired() != after.desired()
        || (before.node() != null && after.node() == null)
        || DependencyCondition.hasStarted(before) != DependencyCondition.hasStarted(after);
  }

  private static List<Service> dependentsOf(Id service, ClusterState state) {
    Optional<Service> found = state.service(service);
    return found.isEmpty() ? List.of() : state.allDependents(found.get());
  }
}
