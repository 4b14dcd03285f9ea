package dev.skep.api.model;

/** The outcome of applying the specs of a stack revision or a Git commit to their services. */
public enum RolloutOutcome {
  /** Some of the services are not healthy yet. */
  PROGRESSING("Progressing", "is rolling out"),
  /** The services became healthy. */
  CONVERGED("Converged", "converged"),
  /** A service was rolled back automatically. A retry can still converge. */
  ROLLED_BACK("RolledBack", "was rolled back"),
  /** A service is failing. It can still converge. */
  FAILED("Failed", "failed"),
  /** Another change replaced the specs before they converged or failed. */
  SUPERSEDED("Superseded", "was superseded"),
  /** Nothing of a commit was applied. It is not retried until a user requests it. */
  REJECTED("Rejected", "was rejected"),
  /**
   * Nothing of a commit was applied, because another apply set owns an object, or may be taking one
   * over. Each poll retries it.
   */
  BLOCKED("Blocked", "is blocked");

  private final String wireName;
  private final String phrase;

  RolloutOutcome(String wireName, String phrase) {
    this.wireName = wireName;
    this.phrase = phrase;
  }

  /** Returns the CamelCase name that the API and health conditions use. */
  public String wireName() {
    return wireName;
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
