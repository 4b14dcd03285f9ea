package dev.skep.server.cluster.membership;

import java.time.Duration;

/**
 * A request to start a cluster from a backup.
 *
 * @param node this node's addresses and availability; its other fields are ignored
 * @param reconnectTimeout how long the tasks of workers that have not reconnected are kept
 * @param force whether to restore even if a manager in the backup is still running
 */
public record RestoreRequest(InitRequest node, Duration reconnectTimeout, boolean force) {}
