package dev.skep.agent.docker;

import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.api.Id;
import dev.skep.api.model.Stack;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The labels that identify a node's containers, including both Swarm's labels and skep's. */
final class Labels {
  private static final String SWARM = "com.docker.swarm.";

  /** Swarm's label that holds the task ID. */
  static final String TASK_ID = SWARM + "task.id";

  /**
   * The label that holds the ID of the owning node. The agent never modifies a container without
   * it. An engine belongs to one node, so another value is a previous ID of the same host.
   */
  static final String NODE = "dev.skep.node";

  /**
   * The label that stores the stop grace period, so that the agent can stop a container gracefully
   * even without its task spec.
   */
  private static final String STOP_GRACE = "dev.skep.stop-grace-period";

  /** The label of a container that was created while the engine had live restore enabled. */
  static final String LIVE_RESTORE = "dev.skep.live-restore";

  static final String TASK_NAME = SWARM + "task.name";
  static final String SERVICE_ID = SWARM + "service.id";
  static final String SERVICE_NAME = SWARM + "service.name";

  /** The label that holds the service's stack. Unlike Swarm's label, a service cannot set it. */
  static final String STACK = "dev.skep.stack";

  private Labels() {}

  /**
   * Returns all labels for a task's container. User-defined labels cannot override the system
   * labels.
   */
  static Map<String, String> of(AssignedTask task, Id node) {
    Map<String, String> labels = new HashMap<>(task.spec().container().labels());
    labels.put(SWARM + "task", "");
    labels.put(TASK_ID, task.id().toString());
    labels.put(TASK_NAME, task.name());
    labels.put(SWARM + "node.id", task.node().toString());
    labels.put(SERVICE_ID, task.service().toString());
    labels.put(SERVICE_NAME, task.serviceName());
    // Even an empty value is set, because the container would inherit the label of its image.
    labels.put(STACK, Stack.nameIn(task.serviceLabels()));
    labels.put(NODE, node.toString());
    labels.put(STOP_GRACE, task.spec().container().effectiveStopGracePeriod().toString());
    return labels;
  }

  /** Returns whether skep created a container for a task, under any node identity. */
  static boolean isTask(String containerName, Map<String, String> labels) {
    return labels.containsKey(NODE) && containerName.equals(labels.get(TASK_NAME));
  }

  /** Returns the label that selects a node's objects. */
  static Map<String, String> filter(Id node) {
    return Map.of(NODE, node.toString());
  }

  /**
   * Returns the handle of the task that owns a container, or empty if the container does not belong
   * to this node.
   *
   * <p>The container name must match as well. An image created with {@code docker commit} inherits
   * the task's labels, but containers that a user runs from it are not managed by skep.
   */
  static Optional<ContainerHandle> findOwner(
      String containerName, Map<String, String> labels, Id node) {
    if (!node.toString().equals(labels.get(NODE)) || !containerName.equals(labels.get(TASK_NAME))) {
      return Optional.empty();
    }
    try {
      Id task = Id.parse(labels.getOrDefault(TASK_ID, ""));
      Duration grace = Duration.parse(labels.getOrDefault(STOP_GRACE, ""));
      return Optional.of(new ContainerHandle(task, containerName, grace));
    } catch (IllegalArgumentException | DateTimeParseException e) {
      return Optional.empty();
    }
  }
}
