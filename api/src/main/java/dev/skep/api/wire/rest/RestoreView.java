package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The result of restoring a cluster from a backup.
 *
 * @param nodeId the ID of the new manager
 * @param address the address at which other nodes reach the new manager, as {@code host:port}
 * @param awaitedNodes the hostnames of the workers whose tasks are not replaced until the reconnect
 *     timeout expires
 * @param autolock whether the manager needs the unlock key after a restart
 * @param suspendedBackups the names of the backups whose schedules wait for a run on request
 */
public record RestoreView(
    String nodeId,
    String address,
    List<String> awaitedNodes,
    boolean autolock,
    List<String> suspendedBackups) {
  public RestoreView {
    awaitedNodes = Immutable.list(awaitedNodes);
    suspendedBackups = Immutable.list(suspendedBackups);
  }
}
