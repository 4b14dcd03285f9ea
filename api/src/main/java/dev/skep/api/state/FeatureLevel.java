package dev.skep.api.state;

import dev.skep.api.model.Node;
import java.util.Optional;

/**
 * Rules for feature levels, which number the versions of the stored formats. A cluster stores
 * nothing above {@linkplain ClusterState#featureLevel its level}, so its nodes can run any mix of
 * releases that support that level.
 */
public final class FeatureLevel {
  /** The level of skep 0.1, and of a Raft log that has not raised it. */
  public static final int INITIAL = 1;

  /** The level from which a volume records its position and its former primary. */
  public static final int VOLUME_HISTORY = 2;

  /** The level from which the event history has an archive, and records when repeats began. */
  public static final int EVENT_ARCHIVE = 2;

  /** The level from which a service records the routes whose requests fail. */
  public static final int ROUTE_FAILURES = 2;

  /** The level from which a host can be suspended, and an Ingress starts the proxy. */
  public static final int MAINTENANCE_PAGES = 2;

  /** The level from which an unsupported engine setting has its own type of condition. */
  public static final int ENGINE_SETTINGS = 2;

  /** The level from which the limit on open files has its own type of condition. */
  public static final int OPEN_FILE_LIMIT = 2;

  /** The level from which a node can be renamed, and only a rename changes its stored hostname. */
  public static final int NODE_RENAME = 2;

  /** The level from which a network records its released addresses, and slots keep theirs. */
  public static final int ADDRESS_HISTORY = 2;

  /** The level from which generic resources are assigned by name. */
  public static final int NAMED_RESOURCES = 2;

  /** The level from which a node can be dedicated. */
  public static final int DEDICATED_NODES = 2;

  /** The level from which all nodes support data connections. */
  public static final int DATA_CONNECTIONS = 2;

  /** The level from which a restart of skepd extends the leases of singletons. */
  public static final int RESTART_LEASES = 2;

  /** The level from which stacks and the members of apply sets record where their files are. */
  public static final int SOURCE_LOCATIONS = 3;

  /** The level from which a Git sync can name the volumes that it abandons. */
  public static final int SYNC_ABANDONS_VOLUMES = 3;

  /** The level from which a removed stack is restored with its ID. */
  public static final int RESTORED_STACK_IDS = 2;

  /** The level from which a service records that its file allows image updates over its data. */
  public static final int IMAGE_CONSENT = 3;

  /** The level from which the replicas of a service can share one copy of a volume. */
  public static final int SHARED_VOLUMES = 3;

  /** The level from which nodes inspect host paths, and a service records where it used them. */
  public static final int HOST_PATHS = 3;

  /** The level from which a node reports which stack created each volume. */
  public static final int VOLUME_STACKS = 3;

  /** The level of the nodes that create slot volumes. The cluster can have a lower one. */
  public static final int SLOT_VOLUMES = 3;

  /** The level from which unset release settings get safe values, and releases have a probation. */
  public static final int RELEASE_DEFAULTS = 3;

  private static final int SUPPORTED = 3;

  private FeatureLevel() {}

  /** Returns the highest level that this build supports. It also supports all lower levels. */
  public static int supported() {
    return SUPPORTED;
  }

  /** Returns the highest level that a node is known to support. */
  public static int of(Node.Description node) {
    return Math.max(INITIAL, node.featureLevel());
  }

  /** Returns why a node is too old for a cluster at the given level, or empty if it is not. */
  public static Optional<String> checkNode(Node.Description node, int level) {
    return of(node) >= level
        ? Optional.empty()
        : Optional.of(
            "node %s runs skep %s, which does not support feature level %s; upgrade skepd on that host to the version of the managers"
                .formatted(node.hostname(), node.skepVersion(), level));
  }

  /**
   * Returns why a transaction must not be proposed at the cluster's level, or empty if it may be.
   * The state may be stale, because the level never decreases.
   */
  public static Optional<String> checkTransaction(ClusterState state, Transaction transaction) {
    return state.featureLevel() >= SUPPORTED
        ? Optional.empty()
        : FeatureGate.of(state, transaction).check(transaction);
  }
}
