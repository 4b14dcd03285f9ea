package dev.skep.controllers.backup;

import dev.skep.api.value.ContainerId;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The leader's observations of the nodes during one run in one term.
 *
 * @param commands the services' commands that it has started, by container
 * @param volumes the result of the previous step if it was an inspection, by volume name
 */
public record BackupObservation(
    Map<ContainerId, CommandStatus> commands, Map<String, VolumeStatus> volumes) {
  /** The observation at the start of a run or a term. */
  public static final BackupObservation NONE = new BackupObservation(Map.of(), Map.of());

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

  /**
   * The status of a volume on its node.
   *
   * @param stored the volume, or empty if it does not exist
   * @param writers the names of the running task containers that can write to it
   */
  public record VolumeStatus(Optional<StoredVolume> stored, List<String> writers) {}
}
