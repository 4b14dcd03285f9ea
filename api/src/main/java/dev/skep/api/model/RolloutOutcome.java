package dev.skep.api.model;

/** The outcome of applying the specs of a stack revision or a Git commit to their services. */
public enum RolloutOutcome {
  /** Some of the services are not healthy yet. */
  PROGRESSING(HealthReason.PROGRESSING, "is rolling out"),
  /** The services became healthy. */
  CONVERGED(HealthReason.CONVERGED, "converged"),
  /** A service was rolled back automatically. A retry can still converge. */
  ROLLED_BACK(HealthReason.ROLLED_BACK, "was rolled back"),
  /** A service is failing. It can still converge. */
  FAILED(HealthReason.FAILED, "failed"),
  /** Another change replaced the specs before they converged or failed. */
  SUPERSEDED(HealthReason.SUPERSEDED, "was superseded"),
  /** Nothing of a commit was applied. It is not retried until a user requests it. */
  REJECTED(HealthReason.REJECTED, "was rejected"),
  /**
   * Nothing of a commit was applied, because another apply set owns an object, or may be taking one
   * over. Each poll retries it.
   */
  BLOCKED(HealthReason.BLOCKED, "is blocked");

  private final HealthReason reason;
  private final String phrase;

  RolloutOutcome(HealthReason reason, String phrase) {
    this.reason = reason;
    this.phrase = phrase;
  }

  /** Returns the CamelCase name that the API and health conditions use. */
  public String wireName() {
    return reason.wireName();
  }

  /** Returns the reason of a Git source whose latest commit has this outcome. */
  public HealthReason reason() {
    return reason;
  }

  /** Returns the outcome as a predicate that can follow "revision 2" or "commit 1a2b3c4". */
  public String phrase() {
    return phrase;
  }

  /** Returns whether the transaction was committed, which is always true of a stack revision. */
  public boolean isApplied() {
    return this != REJECTED && this != BLOCKED;
  }

  /** Returns whether a service failed with the applied spec, or nothing was applied. */
  public boolean isFailure() {
    return this == FAILED || this == ROLLED_BACK || !isApplied();
  }

  /** Returns whether the outcome still follows the health of the services. */
  public boolean isOpen() {
    return this == PROGRESSING || this == FAILED || this == ROLLED_BACK;
  }
}
