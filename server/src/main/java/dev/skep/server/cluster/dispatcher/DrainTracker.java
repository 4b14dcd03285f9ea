package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Delays a task's shutdown until no node routes new connections to it, so that requests do not
 * reach a server that is stopping. Network updates inform each node that the task is draining, and
 * the node's heartbeats confirm that it has applied them. The delay is at most {@link #MIN_TIMEOUT}
 * or one lease period, whichever is longer.
 *
 * <p>Only shutdowns that began under this leader are delayed. A previous leader may already have
 * sent the shutdown to the node, and that is never reversed. Not thread-safe.
 */
final class DrainTracker {
  /**
   * The time that a slow node gets to apply an update. A node that has failed does not delay a
   * shutdown for this long, because it is ignored as soon as its lease expires.
   */
  static final Duration MIN_TIMEOUT = Duration.ofSeconds(10);

  private final InstantSource clock;
  private final LongSupplier appliedNetworkRevision;
  private final Map<Id, DrainingTask> draining = new HashMap<>();
  private long leaderSinceRevision;

  /**
   * A task that has been marked for shutdown. It is tracked until it has terminated.
   *
   * @param node the node that runs the task
   * @param revision the revision at which the task was marked for shutdown
   * @param deadline the deadline after which the shutdown is no longer delayed
   * @param released whether the shutdown may be sent to the node; never reset once true
   */
  private record DrainingTask(Id node, long revision, Instant deadline, boolean released) {
    DrainingTask release() {
      return new DrainingTask(node, revision, deadline, true);
    }
  }

  /**
   * @param appliedNetworkRevision supplies the network revision that has been applied on all
   *     relevant nodes
   */
  DrainTracker(InstantSource clock, LongSupplier appliedNetworkRevision) {
    this.clock = clock;
    this.appliedNetworkRevision = appliedNetworkRevision;
  }

  /** Resets the tracker when this manager becomes the leader at the given revision. */
  void reset(long revision) {
    draining.clear();
    leaderSinceRevision = revision;
  }

  /**
   * Returns the assignment to send to the node. A draining task keeps the desired state {@code
   * RUNNING} until it is released.
   */
  AssignedTask effectiveAssignment(ClusterState state, AssignedTask task, Duration lease) {
    Optional<Task> stopping = state.task(task.id()).filter(found -> needsDraining(state, found));
    if (stopping.isEmpty()) {
      return task;
    }
    DrainingTask entry =
        draining.computeIfAbsent(
            task.id(),
            id ->
                new DrainingTask(
                    task.node(),
                    stopping.get().abandonedInRevision(),
                    clock.instant().plus(Collections.max(List.of(lease, MIN_TIMEOUT))),
                    false));
    return entry.released() ? task : task.withDesired(TaskState.RUNNING);
  }

  /**
   * Returns whether a task needs draining. Tasks of a service that is being removed do not, because
   * the service is not expected to respond.
   */
  private boolean needsDraining(ClusterState state, Task task) {
    return task.abandonedInRevision() > leaderSinceRevision
        && task.state() == TaskState.RUNNING
        && task.holdsAddresses()
        && state.service(task.service()).filter(Service::isRemoving).isEmpty();
  }

  /**
   * Allows the tasks that no longer receive new connections to shut down, and stops tracking
   * terminated tasks.
   *
   * @return a map from each released task to the node that must be notified
   */
  Map<Id, Id> release(Function<Id, Optional<Task>> tasks) {
    if (draining.isEmpty()) {
      return Map.of();
    }
    long appliedRevision = appliedNetworkRevision.getAsLong();
    Instant now = clock.instant();
    Map<Id, Id> released = new HashMap<>();
    draining.replaceAll((id, task) -> {
      // A task that has terminated on its own is released too, because its node still wants it.
      boolean delayed =
          isRunning(tasks.apply(id))
              && appliedRevision < task.revision()
              && now.isBefore(task.deadline());
      if (task.released() || delayed) {
        return task;
      }
      released.put(id, task.node());
      return task.release();
    });
    draining.keySet().removeIf(id -> !isRunning(tasks.apply(id)));
    return released;
  }

  private static boolean isRunning(Optional<Task> task) {
    return task.filter(found -> found.state() == TaskState.RUNNING).isPresent();
  }
}
