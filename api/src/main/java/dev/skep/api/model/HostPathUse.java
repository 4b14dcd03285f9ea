package dev.skep.api.model;

import dev.skep.api.Id;

/**
 * The period in which a task may have written to the source of a bind mount.
 *
 * @param path the host path, without repeated or trailing slashes
 * @param node the task's node, which may have left the cluster
 * @param hostname the name of that node
 * @param since the cluster revision at which the task was created
 * @param until the cluster revision at which the task was given up, or {@link Long#MAX_VALUE} if it
 *     is still meant to run
 * @param shared whether the node has found that the path {@linkplain
 *     HostPathInventory.Content#isShared is shared}
 */
public record HostPathUse(
    String path, Id node, String hostname, long since, long until, boolean shared) {
  /** Maximum number of paths that a service remembers. The most recently used ones are kept. */
  public static final int MAX_PER_SERVICE = 32;
}
