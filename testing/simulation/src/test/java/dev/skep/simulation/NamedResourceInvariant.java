package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a task gets a name for each device that it reserves, and that no other task has it.
 */
final class NamedResourceInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)
          && after.occupiesNode()
          && (before.node() == null || !before.namedResources().equals(after.namedResources()))) {
        commit
            .after()
            .node(Objects.requireNonNull(after.node()))
            .ifPresent(node -> check(commit.after(), after, node));
      }
    }
  }

  private static void check(ClusterState state, Task task, Node node) {
    Map<String, Long> reserved =
        PlacementOracle.specOf(state, task).task().resources().reservations().generic();
    node.description()
        .namedResources()
        .forEach((kind, offered) -> {
          Set<String> free = new TreeSet<>(offered);
          state
              .tasksOnNode(node.id())
              .filter(other -> other.occupiesNode() && !other.id().equals(task.id()))
              .forEach(other ->
                  other.namedResources().getOrDefault(kind, List.of()).forEach(free::remove));
          Set<String> held = new TreeSet<>(task.namedResources().getOrDefault(kind, List.of()));
          if (held.size() != reserved.getOrDefault(kind, 0L) || !free.containsAll(held)) {
            throw new InvariantViolation(
                "each reserved device belongs to one task",
                "%s reserves %s and has %s, but the free names are %s"
                    .formatted(TraceFormatter.describe(task), reserved, held, free));
          }
        });
  }
}
