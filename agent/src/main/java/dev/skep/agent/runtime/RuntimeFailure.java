package dev.skep.agent.runtime;

/** Thrown when a container runtime operation fails. The message is intended for the user. */
public abstract sealed class RuntimeFailure extends Exception {
  private RuntimeFailure(String message, Throwable cause) {
    super(message, cause);
  }

  private RuntimeFailure(String message) {
    super(message);
  }

  /**
   * Returns the error message, which is never null.
   *
   * @return a description of the problem, where it occurred and how to fix it
   */
  public String message() {
    return String.valueOf(getMessage());
  }

  /**
   * Thrown when the runtime is unreachable or does not respond, or cannot serve one request yet. A
   * retry may succeed. Only a failed {@link ContainerRuntime#ping} proves an outage.
   */
  public static final class Unavailable extends RuntimeFailure {
    /**
     * Creates an exception for a runtime that does not respond.
     *
     * @param message the address that was tried and a suggested fix
     */
    public Unavailable(String message, Throwable cause) {
      super(message, cause);
    }

    /** Creates an exception for a runtime that is known to be unavailable. */
    public Unavailable(String message) {
      super(message);
    }
  }

  /** Thrown when the runtime rejects an operation. Retrying the same call will not help. */
  public static final class Rejected extends RuntimeFailure {
    private enum Fault {
      CONFIG,
      MISSING_IMAGE,
      OTHER
    }

    private final Fault fault;

    /** Creates an exception whose message names the rejected operation or setting. */
    public Rejected(String message) {
      super(message);
      fault = Fault.OTHER;
    }

    /** Creates an exception with the runtime's original error as its cause. */
    public Rejected(String message, Throwable cause) {
      this(message, cause, Fault.OTHER);
    }

    private Rejected(String message, Throwable cause, Fault fault) {
      super(message, cause);
      this.fault = fault;
    }

    /**
     * Returns a copy of this exception marked as a task configuration error, meaning that an
     * identical task would also be rejected.
     */
    public Rejected asConfigError() {
      return new Rejected(message(), this, Fault.CONFIG);
    }

    /** Returns whether the rejection was caused by the task spec. */
    public boolean isConfigError() {
      return fault == Fault.CONFIG;
    }

    /** Returns a copy of this exception marked as caused by an image that the node lacked. */
    public Rejected asMissingImage() {
      return new Rejected(message(), this, Fault.MISSING_IMAGE);
    }

    /** Returns whether the image was missing at the time of the request. It may exist by now. */
    public boolean isMissingImage() {
      return fault == Fault.MISSING_IMAGE;
    }
  }
}
