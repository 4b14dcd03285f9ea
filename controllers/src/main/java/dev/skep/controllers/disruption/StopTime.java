package dev.skep.controllers.disruption;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TaskData;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The time that the stop of a task may take. */
public final class StopTime {
  /** The least time for which a replacement waits. The value is the same as in Swarm. */
  public static final Duration MIN_WAIT = Duration.ofMinutes(1);

  /**
   * The longest wait before a stop that a host's shutdown or an operation on a volume needs. The
   * host waits only for two minutes, and the volume's other users are stopped in the meantime.
   */
  public static final Duration URGENT = Duration.ofSeconds(30);

  /** Time for a node to learn of a stop, to kill the container, and to report that. */
  private static final Duration MARGIN = Duration.ofSeconds(30);

  private StopTime() {}

  /** Returns the longest time that the hooks and the grace period of one of the tasks allow. */
  public static Duration allowed(ClusterState state, Stream<Task> tasks) {
    return tasks
        .map(task -> specOf(state, task).task().container().maxStopDuration())
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  /**
   * Returns how long a replacement waits for tasks on connected nodes to stop. The result is empty
   * if one of them has files, because two writers are worse than any delay.
   */
  public static Optional<Duration> awaited(ClusterState state, List<Task> tasks) {
    boolean hasFiles =
        tasks.stream()
            .anyMatch(it -> !TaskData.ofTasks(specOf(state, it), Stream.of(it)).mounts().isEmpty());
    return Optional.of(
            Collections.max(List.of(MIN_WAIT, allowed(state, tasks.stream()).plus(MARGIN))))
        .filter(_ -> !hasFiles);
  }

  private static ServiceSpec specOf(ClusterState state, Task task) {
    return state.serviceRevision(task.revision()).orElseThrow().spec();
  }
}
