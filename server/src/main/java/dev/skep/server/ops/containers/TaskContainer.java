package dev.skep.server.ops.containers;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the container of a task.
 *
 * @param task the task ID
 * @param name the task's display name
 * @param node the ID of the node that the container is on
 * @param hostname the name of that node
 * @param id the engine's container ID
 */
public record TaskContainer(Id task, String name, Id node, String hostname, String id) {
  /**
   * Looks up the container of a task.
   *
   * @param task the full task ID
   * @throws RejectedException if the task does not exist or has no container
   */
  public static TaskContainer of(ClusterState state, String task) {
    Task found = ObjectLookup.task(state, task);
    String name = nameOf(state, found);
    Task.@Nullable ContainerStatus container = found.status().container();
    @Nullable Id node = found.node();
    if (container == null || node == null) {
      throw new RejectedException(
          new Rejection.FailedPrecondition(
              "task %s has no container yet (current state: %s)"
                  .formatted(name, found.state().wireName())));
    }
    String hostname = state.node(node).map(it -> it.meta().name()).orElseGet(node::toString);
    return new TaskContainer(found.id(), name, node, hostname, container.id().toString());
  }

  /** Returns a task's display name, or its ID if its service has been deleted. */
  public static String nameOf(ClusterState state, Task task) {
    return state
        .service(task.service())
        .map(Service::meta)
        .map(meta -> task.shortName(meta.name()))
        .orElseGet(task.id()::toString);
  }
}
