package dev.skep.store.atomix.simulation;

/** Thrown when the simulation detects that an invariant was violated. */
final class InvariantViolation extends RuntimeException {
  private static final long serialVersionUID = 1;

  InvariantViolation(String message) {
    super(message);
  }
}
