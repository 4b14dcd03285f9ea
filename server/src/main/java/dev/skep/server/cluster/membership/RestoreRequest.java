package dev.skep.server.cluster.membership;

import java.time.Duration;

/**
 * A request to start a cluster from a backup.
 *
 * @param node this node's addresses and availability; its other fields are ignored
 * @param reconnectTimeout how long the tasks of workers that have not reconnected are kept
 * @param force whether to restore even if a manager in the backup is still running
 * @param test whether the cluster is a copy that must not report on behalf of the original
 * @param keepTokens whether the backup's tokens, sessions and join tokens stay valid
 */
public record RestoreRequest(
    InitRequest node, Duration reconnectTimeout, boolean force, boolean test, boolean keepTokens) {
  /** Creates a request for a cluster that replaces the original one. */
  public RestoreRequest(InitRequest node, Duration reconnectTimeout, boolean force) {
    this(node, reconnectTimeout, force, false, false);
  }
}
