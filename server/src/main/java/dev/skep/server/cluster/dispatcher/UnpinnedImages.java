package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TaskData;

/**
 * Keeps a node from pulling a moved tag over kept data. Without a digest, the node's copy of the
 * image is the only record of the version that wrote the data.
 */
final class UnpinnedImages {
  private UnpinnedImages() {}

  /** Returns the task spec to assign, which pulls only a missing image if the service has data. */
  static TaskSpec keepLocal(ClusterState state, Id service, ServiceSpec spec, TaskSpec task) {
    ContainerSpec container = task.container();
    if (spec.image().isPinned() || container.engine().pull() != PullPolicy.DEFAULT) {
      return task;
    }
    // This runs for each task, so reading the reports of all replicas would take quadratic time.
    TaskData data =
        spec.replicas().orElse(0) == 1 ? TaskData.of(state, service, spec) : TaskData.of(spec);
    return data.isKept()
        ? task.withContainer(container.withEngine(container.engine().withPull(PullPolicy.MISSING)))
        : task;
  }
}
