package dev.skep.server.ops.logs;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.util.Optional;

/**
 * Identifies a task in log output.
 *
 * @param name {@code service.slot}, or the service name for a task of a global service
 * @param host the name of the task's node
 */
public record LoggedTask(Id id, Id service, Id node, String name, String host) {
  static LoggedTask of(ClusterState state, Task task, Id node) {
    String service =
        state.service(task.service()).map(Service::meta).map(it -> it.name()).orElse("");
    Optional<Node> host = state.node(node);
    return new LoggedTask(
        task.id(),
        task.service(),
        node,
        task.slotNode() == null ? service + "." + task.slot() : service,
        host.map(it -> it.meta().name()).orElse(node.toString()));
  }
}
