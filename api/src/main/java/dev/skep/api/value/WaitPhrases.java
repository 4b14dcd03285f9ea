package dev.skep.api.value;

/** The phrases of wait messages that the CLI's service progress recognizes. */
public final class WaitPhrases {
  /** Starts the reason of a task that no node can run. The wording is Swarm's. */
  public static final String NO_SUITABLE_NODE = "no suitable node";

  /** Precedes the name of a service whose {@code depends_on} condition is not met. */
  public static final String DEPENDENCY = "waiting for service ";

  /** Starts the reason of a service whose update is waiting. */
  public static final String UPDATE = "update: ";

  private WaitPhrases() {}
}
