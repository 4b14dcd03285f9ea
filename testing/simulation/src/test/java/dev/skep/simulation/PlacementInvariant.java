package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NodeReservations;
import java.util.List;

/** Checks that tasks are assigned only to nodes that satisfy their placement requirements. */
final class PlacementInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)
          && before.node() == null
          && after.node() != null) {
        check(commit, after, after.node());
      }
    }
  }

  private static void check(Commit commit, Task task, Id id) {
    Node node =
        commit
            .before()
            .node(id)
            .orElseThrow(() -> violation(task, "the node is not in the cluster"));
    if (!node.acceptsTasks()) {
      throw violation(
          task,
          node.id() + " does not accept tasks: " + node.availability() + ", " + node.status());
    }
    ServiceSpec taskSpec = commit.after().serviceRevision(task.revision()).orElseThrow().spec();
    // Use the service's spec as of the time of planning. For a job, it can differ from the task's
    // spec in its constraints.
    ServiceSpec spec =
        commit
            .decidedOn()
            .spec(task.service())
            .filter(taskSpec::hasSameTaskConfig)
            .orElse(taskSpec);
    Placement placement = spec.task().placement();
    for (String constraint : placement.constraints()) {
      if (!PlacementOracle.matches(constraint, node)) {
        throw violation(task, node.id() + " does not satisfy " + constraint);
      }
    }
    checkCapacity(commit.after(), task, node, spec);
  }

  private static void checkCapacity(ClusterState state, Task task, Node node, ServiceSpec spec) {
    List<Task> nodeTasks = state.tasksOnNode(node.id()).filter(Task::occupiesNode).toList();
    int maxPerNode = spec.task().placement().maxReplicasPerNode();
    long replicas =
        nodeTasks.stream()
            .filter(t -> t.revision().equals(task.revision()) && t.shouldRun())
            .count();
    if (maxPerNode > 0 && replicas > maxPerNode) {
      throw violation(
          task,
          node.id() + " would have " + replicas + " replicas, which exceeds the per-node limit");
    }
    for (PublishedPort port : spec.endpoint().ports()) {
      long holders = nodeTasks.stream().filter(t -> usesHostPort(state, t, port)).count();
      if (port.mode() == PublishMode.HOST && holders > 1) {
        throw violation(
            task, "port " + port.published() + " on " + node.id() + " is already in use");
      }
    }
    NodeReservations reservations = state.reservations(node.id());
    Amount required = spec.task().resources().reservations();
    boolean fits =
        (required.nanoCpus() == 0 || reservations.nanoCpus() <= node.description().nanoCpus())
            && (required.memoryBytes() == 0
                || reservations.memoryBytes() <= node.description().memoryBytes());
    if (!fits) {
      throw violation(
          task, node.id() + " has insufficient resources; reservations: " + reservations);
    }
  }

  private static boolean usesHostPort(ClusterState state, Task task, PublishedPort port) {
    return state.serviceRevision(task.revision()).orElseThrow().spec().endpoint().ports().stream()
        .anyMatch(held ->
            held.mode() == PublishMode.HOST
                && held.protocol() == port.protocol()
                && held.published() == port.published());
  }

  private static InvariantViolation violation(Task task, String reason) {
    return new InvariantViolation(
        "tasks are assigned only to eligible nodes", TraceFormatter.describe(task) + ": " + reason);
  }
}
