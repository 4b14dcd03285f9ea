package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;

/**
 * The preparation that a service needs before one of its volumes is backed up.
 *
 * @param command the command to run in each container that mounts the volume, or empty
 * @param stop whether to stop the volume's tasks during the backup, after the command
 * @param timeout the time limit of the command, and separately of the downtime
 */
@Withers
public record BackupHook(List<String> command, boolean stop, Duration timeout)
    implements BackupHookBuilder.With {
  /** Default value of {@code timeout}. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(30);

  public BackupHook {
    command = Immutable.list(command);
  }
}
