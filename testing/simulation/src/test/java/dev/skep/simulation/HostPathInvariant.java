package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TaskData;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the containers of a single replica that writes to a local host path. None continues with
 * the files of another host, and no two write at the same time, unless the user has lifted the pin.
 */
final class HostPathInvariant implements Invariant {
  private final String service;
  private final String path;
  private final Set<String> outcomes;

  /** The order in which the tasks were assigned that were pinned at that time. */
  private final Map<Id, Integer> pinnedTasks = new HashMap<>();

  /** The nodes whose files the service may continue with, each with its latest assignment. */
  private final Map<Id, Integer> permittedNodes = new HashMap<>();

  private final Set<Id> started = new HashSet<>();
  private int assignments;
  private int latestStart;

  HostPathInvariant(String service, String path, Set<String> outcomes) {
    this.service = service;
    this.path = path;
    this.outcomes = outcomes;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)
          && before.node() == null
          && after.node() != null) {
        onAssigned(commit.decidedOn(), after, after.node());
      }
    }
  }

  private void onAssigned(ClusterState planned, Task task, Id node) {
    if (planned.spec(task.service()).filter(spec -> spec.name().equals(service)).isEmpty()) {
      return;
    }
    assignments++;
    if (planned.spec(task.service()).orElseThrow().labels().containsKey(TaskData.UNPINNED_LABEL)) {
      permittedNodes.put(node, assignments);
      outcomes.add("unpinned");
    } else if (permittedNodes.isEmpty() || permittedNodes.containsKey(node)) {
      pinnedTasks.put(task.id(), assignments);
    } else {
      throw new InvariantViolation(
          "a single replica continues with the files that it has written",
          TraceFormatter.describe(task) + " left " + path + " on " + permittedNodes.keySet());
    }
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    for (SimHost host : hosts) {
      List<Id> writers =
          host.engine().containers().stream()
              .filter(it -> it.phase() == SimEngine.Phase.RUNNING)
              .filter(it -> it.task().serviceName().equals(service))
              .map(it -> it.task().id())
              .toList();
      writers.stream().filter(started::add).forEach(task -> onStarted(host, task));
      if (writers.stream().filter(pinnedTasks::containsKey).count() > 1) {
        throw new InvariantViolation(
            "two tasks of a single replica never write to one host path",
            host.name() + " runs " + writers);
      }
    }
  }

  private void onStarted(SimHost host, Id task) {
    host.hostPaths().write(path);
    @Nullable Integer assignment = pinnedTasks.get(task);
    if (assignment != null && assignment > latestStart) {
      outcomes.add(latestStart == 0 ? "started" : "returned");
      latestStart = assignment;
      permittedNodes.values().removeIf(earlier -> earlier < assignment);
      permittedNodes.putIfAbsent(host.node(), assignment);
    }
  }
}
