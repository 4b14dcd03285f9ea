package dev.skep.admission.decision;

/** The result of admission: either an admitted request or a rejection. */
public sealed interface AdmissionResult permits AdmittedRequest, Rejection {
  /**
   * Returns the admitted request.
   *
   * @throws RejectedException if the request was rejected
   */
  default AdmittedRequest orThrow() {
    return switch (this) {
      case AdmittedRequest admitted -> admitted;
      case Rejection rejection -> throw new RejectedException(rejection);
    };
  }
}
