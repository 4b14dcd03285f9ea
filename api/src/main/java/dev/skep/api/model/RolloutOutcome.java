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
  SUPERSEDED("Superseded", "was superseded");

  private final String wireName;
  private final String phrase;

  RolloutOutcome(String wireName, String phrase) {
    this.wireName = wireName;
    this.phrase = phrase;
  }

  /** Returns the CamelCase name that the API uses. */
  public String wireName() {
    return wireName;
  }

  /** Returns the outcome as a predicate that can follow "revision 2". */
  public String phrase() {
    return phrase;
  }

  /** Returns whether a service failed with the applied spec. */
  public boolean isFailure() {
    return this == FAILED || this == ROLLED_BACK;
  }

  /** Returns whether the outcome still follows the health of the services. */
  public boolean isOpen() {
    return this == PROGRESSING || isFailure();
  }
}
