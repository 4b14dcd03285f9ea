package dev.skep.api.state.index;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.Protocol;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;

/**
 * The resources and host ports reserved on a node, summed over its assigned, non-terminated tasks.
 *
 * @param activeTasks the number of those tasks that should keep running; the scheduler uses it to
 *     spread tasks
 * @param nanoCpus the reserved CPU, in billionths of a CPU
 * @param memoryBytes the reserved memory, in bytes
 * @param generic the reserved quantities of user-defined resources, by name
 * @param hostPorts the number of tasks that hold each host port
 */
public record NodeReservations(
    int activeTasks,
    long nanoCpus,
    long memoryBytes,
    Map<String, Long> generic,
    Map<Node.Port, Integer> hostPorts) {
  /** The reservations of a node that has no tasks. */
  static final NodeReservations NONE =
      new NodeReservations(0, 0, 0, HashMap.empty(), HashMap.empty());

  /** Returns the reservations of a node that has no tasks. */
  public static NodeReservations none() {
    return NONE;
  }

  /** Returns a copy that includes one more task of the given spec. */
  public NodeReservations plus(ServiceSpec spec) {
    return adjust(spec, true, 1);
  }

  /** Returns the reservations without those of one desired task with the given spec. */
  public NodeReservations minus(ServiceSpec spec) {
    return adjust(spec, true, -1);
  }

  /**
   * Returns a copy that includes or excludes a task that occupies the node.
   *
   * @param sign 1 to include the task, or -1 to exclude it
   */
  NodeReservations adjust(ServiceSpec spec, boolean shouldRun, int sign) {
    TaskSpec.Amount reserved = spec.task().resources().reservations();
    Map<String, Long> newGeneric = generic;
    for (var entry : reserved.generic().entrySet()) {
      long total = reserved(entry.getKey()) + entry.getValue() * sign;
      newGeneric =
          total == 0 ? newGeneric.remove(entry.getKey()) : newGeneric.put(entry.getKey(), total);
    }
    return new NodeReservations(
        activeTasks + (shouldRun ? sign : 0),
        nanoCpus + sign * reserved.nanoCpus(),
        memoryBytes + sign * reserved.memoryBytes(),
        newGeneric,
        PortIndex.countHostPorts(hostPorts, spec, sign));
  }

  /** Returns the reserved quantity of a user-defined resource. */
  public long reserved(String name) {
    return generic.getOrElse(name, 0L);
  }

  /** Returns whether the reservations exceed the node's capacity for any resource. */
  public boolean exceeds(Node.Description capacity) {
    return nanoCpus > capacity.nanoCpus()
        || memoryBytes > capacity.memoryBytes()
        || generic.exists(used -> used._2 > capacity.genericResources().getOrDefault(used._1, 0L));
  }

  /** Returns whether a host port is in use. */
  public boolean hasPort(Protocol protocol, int port) {
    return hostPorts.containsKey(new Node.Port(protocol, port));
  }
}
