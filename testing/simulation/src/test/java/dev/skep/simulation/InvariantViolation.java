package dev.skep.simulation;

/** Thrown when an invariant is violated. It ends the run of the current seed. */
final class InvariantViolation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String invariant;

  InvariantViolation(String invariant, String details) {
    super(invariant + ": " + details);
    this.invariant = invariant;
  }

  InvariantViolation(String invariant, String details, Throwable cause) {
    super(invariant + ": " + details, cause);
    this.invariant = invariant;
  }

  String invariant() {
    return invariant;
  }
}
