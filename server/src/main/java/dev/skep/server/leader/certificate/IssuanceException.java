package dev.skep.server.leader.certificate;

import dev.skep.controllers.certificate.CertificateProblem;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Thrown if an attempt to obtain a certificate fails. The message never contains a key. */
final class IssuanceException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient CertificateProblem problem;

  IssuanceException(Reason reason, String message) {
    this(reason, message, null);
  }

  IssuanceException(Reason reason, String message, @Nullable Instant notBefore) {
    super(message, null, false, false);
    this.problem = new CertificateProblem(reason, message, notBefore);
  }

  CertificateProblem problem() {
    return problem;
  }
}
