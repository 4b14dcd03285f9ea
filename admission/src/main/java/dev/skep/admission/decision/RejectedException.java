package dev.skep.admission.decision;

/** Thrown by admission rules to reject a request. The exception uses the rejection's message. */
public final class RejectedException extends RuntimeException {
  private final transient Rejection rejection;

  public RejectedException(Rejection rejection) {
    // A rejection is an expected outcome, so skip the cost of filling in a stack trace.
    super(rejection.message(), null, false, false);
    this.rejection = rejection;
  }

  /** Returns the rejection that this exception carries. */
  public Rejection rejection() {
    return rejection;
  }
}
