package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.SimEngine.Container;
import dev.skep.simulation.SimEngine.Phase;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a singleton service has at most one running container across all hosts, including
 * unreachable ones. Also checks that no lease is renewed if the request was sent after the task's
 * shutdown was committed, because the replacement task relies on the lease expiring.
 */
final class SingletonInvariant implements Invariant {
  private final EventQueue eventQueue;
  private final Map<Id, Long> shutdownRequestedAt = new HashMap<>();

  /** The service of each one-off job. A container can outlive the job. */
  private final Map<Id, Id> origins = new HashMap<>();

  SingletonInvariant(EventQueue eventQueue) {
    this.eventQueue = eventQueue;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        // A replacement task gets the same ID each time it is created, so clear any earlier entry.
        case Change.Created(Task task) -> shutdownRequestedAt.remove(task.id());
        case Change.Updated(Task _, Task task) when task.desired().isAfter(TaskState.COMPLETE) ->
            shutdownRequestedAt.putIfAbsent(task.id(), eventQueue.millis());
        case Change.Created(Service job) when job.oneOffOf() != null ->
            origins.put(job.id(), job.oneOffOf());
        default -> {}
      }
    }
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    shutdownRequestedAt.clear();
  }

  @Override
  public void onLeaseRenewed(Id task, long requestedAt) {
    @Nullable Long since = shutdownRequestedAt.get(task);
    if (since != null && since < requestedAt) {
      throw new InvariantViolation(
          "leases are not renewed after shutdown is requested",
          "task "
              + task
              + " was granted a lease that it requested "
              + (requestedAt - since)
              + " ms after its shutdown was committed");
    }
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    Map<Id, String> running = new HashMap<>();
    for (SimHost host : hosts) {
      for (Container container : host.engine().containers()) {
        boolean live = container.phase() == Phase.RUNNING;
        if (live && container.task().spec().isolation().lease() != null) {
          String location = "task " + container.task().id() + " on " + host.name();
          Id service = container.task().service();
          @Nullable String other = running.put(origins.getOrDefault(service, service), location);
          if (other != null) {
            throw new InvariantViolation(
                "a singleton has at most one running container", other + " and " + location);
          }
        }
      }
    }
  }
}
