package dev.skep.server.cluster.membership;

/**
 * Thrown when a node lifecycle request is rejected. The messages match Docker Swarm's where an
 * equivalent exists.
 */
public final class LifecycleException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private static final String TOKEN_HINT =
      "; to get the current token, run 'skep swarm join-token worker' or 'skep swarm join-token"
          + " manager' on a manager";

  private final Reason reason;
  private final String dockerMessage;

  /** Creates an exception that has the same message in the native API and the Docker API. */
  public LifecycleException(Reason reason, String message) {
    this(reason, message, message);
  }

  /**
   * Creates an exception that has a separate message for each API.
   *
   * @param message the message for the native API and the daemon log
   * @param dockerMessage the message that the Docker Engine returns in the same situation
   */
  public LifecycleException(Reason reason, String message, String dockerMessage) {
    // These are expected errors, so skip the cost of capturing a stack trace.
    super(message, null, false, false);
    this.reason = reason;
    this.dockerMessage = dockerMessage;
  }

  /**
   * Creates an exception from a message template that contains a placeholder for the CLI name:
   * {@code skep} in the native API and {@code docker} in the Docker API.
   */
  private static LifecycleException withCommands(Reason reason, String template) {
    return new LifecycleException(reason, template.formatted("skep"), template.formatted("docker"));
  }

  /** Returns the message for clients of the Docker API. */
  public String dockerMessage() {
    return dockerMessage;
  }

  /** Returns the reason for the rejection, which determines the exit code and HTTP status. */
  public Reason reason() {
    return reason;
  }

  /**
   * The reasons for a rejection. Each constant documents the HTTP status that the Docker API
   * returns for it.
   */
  public enum Reason {
    /** The node is already part of a cluster (503). */
    ALREADY_MEMBER,
    /** The node is not part of a cluster (503). */
    NOT_MEMBER,
    /** The request requires a manager, but the node is a worker (503). */
    NOT_MANAGER,
    /** The node is a manager, but cannot open its store (503). */
    MANAGER_UNAVAILABLE,
    /** The manager has not loaded the cluster state yet (503). */
    LOADING,
    /** The manager is locked and needs the unlock key (503). */
    LOCKED,
    /** The manager cannot be unlocked because it is not locked (409). */
    NOT_LOCKED,
    /** The unlock key is wrong (401). */
    WRONG_UNLOCK_KEY,
    /** There were too many failed attempts (429). */
    RATE_LIMITED,
    /** The request contains an invalid or unusable address (400). */
    BAD_ADDRESS,
    /** The join token is malformed (500 in the Docker API, 400 in the native API). */
    BAD_TOKEN,
    /** The cluster rejected the join token (400). */
    TOKEN_REJECTED,
    /**
     * The join token is not for the cluster at the given address (500 in the Docker API, 400 in the
     * native API).
     */
    WRONG_CLUSTER,
    /** Leaving the cluster is unsafe and requires the force option (503). */
    LEAVE_REJECTED,
    /** The operation timed out and continues in the background (503). */
    TIMEOUT,
    /** The node cannot start serving, for example because its port is in use (500). */
    CANNOT_SERVE
  }

  /**
   * Returns Docker Swarm's error for a manager-only request on a node that is not part of a
   * cluster.
   */
  public static LifecycleException notInCluster() {
    return withCommands(
        Reason.NOT_MANAGER,
        "This node is not a swarm manager. Use \"%1$s swarm init\" or \"%1$s swarm join\" to"
            + " connect this node to swarm and try again.");
  }

  /** Returns Docker Swarm's error for a manager-only request on a worker. */
  public static LifecycleException notManager() {
    return new LifecycleException(
        Reason.NOT_MANAGER,
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster"
            + " state. Please run this command on a manager node or promote the current node to a"
            + " manager.");
  }

  /**
   * Returns the error for a manager-only request on a manager whose store is not open.
   *
   * @param error the reason why the store is not open, or an empty string if the manager is still
   *     starting
   */
  public static LifecycleException managerNotOpen(String error) {
    return error.isEmpty()
        ? new LifecycleException(
            Reason.LOADING, "This manager has not opened its store yet. Try again in a moment.")
        : new LifecycleException(
            Reason.MANAGER_UNAVAILABLE, "This node cannot run as a manager: " + error);
  }

  /**
   * Returns the error for a request that needs the cluster state while the manager is still loading
   * it.
   */
  public static LifecycleException loading() {
    return new LifecycleException(
        Reason.LOADING,
        "This manager has just started and is still loading the cluster state. Try again in a"
            + " moment.");
  }

  /** Returns Docker Swarm's error for a request that a locked manager cannot serve. */
  public static LifecycleException locked() {
    return withCommands(
        Reason.LOCKED,
        "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"%1$s swarm"
            + " unlock\" to unlock it.");
  }

  /** Returns Docker Swarm's error for an unlock request on a manager that is not locked. */
  public static LifecycleException notLocked() {
    return new LifecycleException(Reason.NOT_LOCKED, "swarm is not locked");
  }

  /** Returns Docker Swarm's error for a leave request on a node that is not part of a cluster. */
  public static LifecycleException notMember() {
    return new LifecycleException(Reason.NOT_MEMBER, "This node is not part of a swarm");
  }

  /**
   * Returns Docker Swarm's error for an init or join request on a node that is already part of a
   * cluster.
   */
  public static LifecycleException alreadyMember() {
    return withCommands(
        Reason.ALREADY_MEMBER,
        "This node is already part of a swarm. Use \"%1$s swarm leave\" to leave this swarm and"
            + " join another one.");
  }

  /** Returns the error for an init or join request on a node that is still joining a cluster. */
  public static LifecycleException joinInProgress() {
    return new LifecycleException(
        Reason.ALREADY_MEMBER,
        "a join is in progress; cancel it with 'skep swarm leave'",
        alreadyMember().dockerMessage());
  }

  /** Returns the error for a join request whose token is missing or not accepted by the cluster. */
  public static LifecycleException validTokenRequired() {
    return new LifecycleException(
        Reason.TOKEN_REJECTED,
        "a valid join token is required to join this cluster" + TOKEN_HINT,
        "rpc error: code = InvalidArgument desc = A valid join token is necessary to join this"
            + " cluster");
  }

  /**
   * Returns the error for a join token that is malformed or belongs to another cluster. In the
   * native API, the message also explains how to get a valid token.
   */
  public static LifecycleException wrongToken(Reason reason, String message) {
    return new LifecycleException(reason, message + TOKEN_HINT, message);
  }

  /**
   * Returns the error for a join that timed out and continues in the background.
   *
   * @param lastError the reason why the latest attempt failed, or an empty string if it is unknown
   */
  public static LifecycleException joinTimeout(String lastError) {
    return lastError.isEmpty()
        ? timeout()
        : new LifecycleException(
            Reason.TIMEOUT,
            "timed out joining the cluster: "
                + lastError
                + ". The join will continue in the background; check it with 'skep info' or"
                + " cancel it with 'skep swarm leave'",
            timeout().dockerMessage());
  }

  /** Returns the error for a forced new cluster whose manager has not become ready in time. */
  public static LifecycleException forcedClusterTimeout() {
    return withCommands(
        Reason.TIMEOUT,
        "The new cluster has been forced, but this manager has not loaded its state yet. It"
            + " continues in the background, even after a restart. Use the \"%1$s info\" command to"
            + " see its status.");
  }

  /** Returns Docker Swarm's error for a join that timed out and continues in the background. */
  public static LifecycleException timeout() {
    return withCommands(
        Reason.TIMEOUT,
        "Timeout was reached before node joined. The attempt to join the swarm will continue in the"
            + " background. Use the \"%1$s info\" command to see the current swarm status of your"
            + " node.");
  }
}
