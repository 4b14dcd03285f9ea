package dev.skep.api.value;

/**
 * The phrases that identify the cause in a wait reason. A wait reason is stored as a message, so
 * the controllers that write it and the code that classifies it must both use these constants.
 */
public final class WaitPhrases {
  /** Starts the reason of a task that no node can run. The wording is Swarm's. */
  public static final String NO_SUITABLE_NODE = "no suitable node";

  /**
   * Describes a node that might run the task but has not connected to the current leader yet, for
   * example just after it joined. The node becomes ready or is marked down within its grace period,
   * so the wait is not a failure.
   */
  public static final String NODE_CONNECTING = "still connecting";

  /** Starts the reason of a task whose pinned volume is unavailable. */
  public static final String VOLUME = "waiting for volume";

  /** Follows {@link #VOLUME} if the wait ends when a move, backup or restore ends. */
  public static final String VOLUME_BUSY = "which is being";

  /** Follows {@link #VOLUME} if the wait ends when a node reports its volumes. */
  public static final String VOLUME_NOT_LISTED = "the node has not listed its volumes";

  /** Starts the reason of a task whose restart is delayed, and precedes the time of the restart. */
  public static final String BACK_OFF = "back-off until ";

  /** Precedes the name of a service whose {@code depends_on} condition is not met. */
  public static final String DEPENDENCY = "waiting for service ";

  /** Starts the reason of a service whose update is waiting. */
  public static final String UPDATE = "update: ";

  /** Follows {@link #UPDATE} if no node can run the replacements of the remaining tasks. */
  public static final String UPDATE_UNSCHEDULABLE = "slots keep running an earlier revision";

  /** Follows {@link #UPDATE} if a replacement failed and is not retried. */
  public static final String UPDATE_ABANDONED = "an earlier revision is still running";

  private WaitPhrases() {}
}
