package dev.skep.controllers.task;

import dev.skep.api.engine.Placeholder;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import java.util.stream.Stream;

/** Finds the tasks that a change to a volume's binding affects. */
final class VolumeUsers {
  private VolumeUsers() {}

  /**
   * Returns the assigned, non-terminal tasks that follow the binding of a volume. Volume names are
   * not indexed, so this scans all service revisions. Bindings change rarely, and an index would
   * slow down every commit.
   */
  static Stream<Task> followersOf(ClusterState state, String volume) {
    return state
        .resources(Kind.SERVICE_REVISION)
        .map(ServiceRevision.class::cast)
        .filter(revision -> mayMount(revision, volume))
        .map(ServiceRevision::service)
        .distinct()
        .flatMap(state::tasksOfService)
        .filter(Task::occupiesNode)
        .filter(task ->
            VolumeUse.of(state, task).stream()
                .anyMatch(use -> use.followsBinding() && use.name().equals(volume)));
  }

  private static boolean mayMount(ServiceRevision revision, String volume) {
    return revision.spec().task().container().mounts().stream()
        .anyMatch(
            mount -> mount.source().equals(volume) || mount.source().contains(Placeholder.OPEN));
  }
}
