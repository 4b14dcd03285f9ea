package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The leader's observations of the nodes during one run in one term.
 *
 * @param commands the services' commands that it has started, by container
 * @param volumes the result of the previous step if it was an inspection, by volume name
 * @param captures the status of the run's captures, by volume name
 * @param reserved the volumes whose capture another run is using
 */
public record BackupObservation(
    Map<ContainerId, CommandStatus> commands,
    Map<String, VolumeStatus> volumes,
    Map<String, CaptureStatus> captures,
    Set<String> reserved) {
  /** The observation at the start of a run or a term. */
  public static final BackupObservation NONE =
      new BackupObservation(Map.of(), Map.of(), Map.of(), Set.of());

  /** The status of a service's command. */
  public sealed interface CommandStatus {
    /** The command has not ended. */
    record Running() implements CommandStatus {}

    /** The command has ended, or has {@linkplain #TIMED_OUT timed out}. */
    record Exited(int code) implements CommandStatus {
      /** The code of a command that did not finish in time, as in timeout(1). */
      public static final int TIMED_OUT = 124;
    }

    /**
     * The engine did not run the command, or did not report its result.
     *
     * @param temporary whether the node was unreachable
     */
    record Failed(String error, boolean temporary) implements CommandStatus {}
  }

  /** The status of a volume's capture. */
  public sealed interface CaptureStatus {
    /** A writer appeared while restic was reading the volume in place. */
    record Required() implements CaptureStatus {}

    /** Most files have been copied, so the tasks can be stopped. */
    record Prepared() implements CaptureStatus {}

    /**
     * The capture exists.
     *
     * @param generation the {@link Volume#generation} that was captured
     */
    record Taken(Id node, long generation) implements CaptureStatus {
      /** Returns the status of a capture of the volume as it is bound in a state. */
      public static Taken of(ClusterState state, String volume, Id node) {
        return new Taken(node, state.volumeByName(volume).map(Volume::generation).orElse(0L));
      }
    }

    /** The node could not take the capture, for example because it has no room. */
    record Failed(String error) implements CaptureStatus {}
  }

  /**
   * The status of a volume on its node.
   *
   * @param stored the volume, or empty if it does not exist
   * @param writers the names of the running task containers that can write to it
   * @param standalone whether a running container that is not a task mounts it
   */
  public record VolumeStatus(
      Optional<StoredVolume> stored, List<String> writers, boolean standalone) {}
}
