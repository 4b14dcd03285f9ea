package dev.skep.admission.decision;

import dev.skep.api.validation.rules.Rule;
import dev.skep.api.validation.rules.Violation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The reason why a request was rejected. Each subtype is a case that the APIs distinguish by HTTP
 * status or exit code. The message is shown to users and matches the equivalent Docker Swarm
 * message, if there is one.
 */
public sealed interface Rejection {
  /** Returns a description of the problem and, if known, how to fix it. */
  String message();

  /**
   * Returns advice on how to fix the problem, or an empty string. The native API appends it to the
   * message. The Docker API omits it, because its messages must match Swarm's.
   */
  default String hint() {
    return "";
  }

  /** No object has the given ID or name (HTTP 404). The hint continues the message's sentence. */
  record NotFound(String message, String hint) implements Rejection {
    public NotFound(String message) {
      this(message, "");
    }
  }

  /** More than one object matches the given name or ID prefix (HTTP 400). */
  record Ambiguous(String message, String hint) implements Rejection {}

  /** The name or ID is already in use by another object (HTTP 409). */
  record AlreadyExists(String message, String hint) implements Rejection {
    public AlreadyExists(String message) {
      this(message, "");
    }
  }

  /**
   * A network with the same name already exists (HTTP 409). This is separate from {@link
   * AlreadyExists} because the Docker API reports it in a different format.
   */
  record NetworkExists(String name) implements Rejection {
    @Override
    public String message() {
      return "network with name " + name + " already exists";
    }
  }

  /**
   * A placement constraint has no valid operator (HTTP 400). This is separate from {@link Invalid}
   * because the Docker API reports it with a different status.
   */
  record MalformedConstraint(String message, String hint) implements Rejection {}

  /** The request is invalid, regardless of the cluster state (HTTP 400). */
  record Invalid(String message, String hint) implements Rejection {
    public Invalid(String message) {
      this(message, "");
    }
  }

  /** The request is valid, but not allowed in the object's current state (HTTP 400). */
  record FailedPrecondition(String message, String hint) implements Rejection {
    public FailedPrecondition(String message) {
      this(message, "");
    }
  }

  /**
   * Like {@link FailedPrecondition}, but temporary: the tasks or services that block the request
   * are already terminating.
   */
  record Temporary(String message) implements Rejection {}

  /**
   * The request has a harmful consequence that the user has not confirmed (HTTP 409).
   *
   * @param volumes the volumes that the request abandons without naming them
   * @param advice how to confirm the request, such as {@code use --force}
   */
  record ForceRequired(String message, List<String> volumes, String advice) implements Rejection {
    public ForceRequired {
      volumes = List.copyOf(volumes);
    }

    public ForceRequired(String message) {
      this(message, List.of(), Consent.of(true).advice());
    }

    @Override
    public String hint() {
      return "Nothing was changed. To make this change anyway, " + advice + ".";
    }
  }

  /** The requester's role, stacks or grants do not allow the request (HTTP 403). */
  record Denied(String message) implements Rejection {}

  /** The request uses a feature that skep does not support (HTTP 501). */
  record Unsupported(String message) implements Rejection {}

  /**
   * The request violates one or more policies (HTTP 409).
   *
   * @param violations the violations, at least one of which causes the rejection
   */
  record Forbidden(List<PolicyViolation> violations) implements Rejection {
    public Forbidden {
      violations = List.copyOf(violations);
    }

    @Override
    public String message() {
      return violations.stream()
          .filter(PolicyViolation::rejected)
          .map(PolicyViolation::describe)
          .collect(Collectors.joining("\n"));
    }
  }

  /**
   * Rejects the request with the first violation, if there is one.
   *
   * @param object the object that was validated, for example {@code service web}
   */
  static void check(String object, List<Violation> violations) {
    if (!violations.isEmpty()) {
      Violation first = violations.getFirst();
      String message = first.requestMessage(object);
      if (first.rule() == Rule.CONSTRAINT) {
        throw new RejectedException(
            new MalformedConstraint(
                message,
                "Constraint '%s' has no valid operator. Use == or !=, as in node.role==manager."
                    .formatted(first.values().getFirst())));
      }
      throw invalid(message);
    }
  }

  /** Rejects the request as invalid if a problem is present. */
  static void check(Optional<String> problem) {
    if (problem.isPresent()) {
      throw invalid(problem.get());
    }
  }

  /** Rejects a request that is not forced if one of its warnings requires force. */
  static void requireForce(boolean force, List<AdmissionWarning> warnings) {
    Consent.of(force).require(warnings, Consent::advice);
  }

  /** Returns an exception that wraps a {@link NotFound} rejection. */
  static RejectedException notFound(String message) {
    return new RejectedException(new NotFound(message));
  }

  /** Returns an exception that wraps an {@link Ambiguous} rejection. */
  static RejectedException ambiguous(String message, String hint) {
    return new RejectedException(new Ambiguous(message, hint));
  }

  /** Returns an exception that wraps an {@link AlreadyExists} rejection. */
  static RejectedException alreadyExists(String message) {
    return new RejectedException(new AlreadyExists(message));
  }

  /** Returns an exception that wraps a {@link NetworkExists} rejection. */
  static RejectedException networkExists(String name) {
    return new RejectedException(new NetworkExists(name));
  }

  /** Returns an exception that wraps an {@link Invalid} rejection. */
  static RejectedException invalid(String message) {
    return new RejectedException(new Invalid(message));
  }

  /** Like {@link #invalid(String)}, but with a {@linkplain #hint() hint}. */
  static RejectedException invalid(String message, String hint) {
    return new RejectedException(new Invalid(message, hint));
  }

  /** Returns an exception that wraps a {@link FailedPrecondition} rejection. */
  static RejectedException failedPrecondition(String message) {
    return new RejectedException(new FailedPrecondition(message));
  }

  /** Like {@link #failedPrecondition(String)}, but with a {@linkplain #hint() hint}. */
  static RejectedException failedPrecondition(String message, String hint) {
    return new RejectedException(new FailedPrecondition(message, hint));
  }

  /** Returns an exception that wraps a {@link Denied} rejection. */
  static RejectedException denied(String reason) {
    return new RejectedException(new Denied("permission denied: " + reason));
  }

  /** Returns an exception that wraps a {@link Temporary} rejection. */
  static RejectedException temporary(String message) {
    return new RejectedException(new Temporary(message));
  }

  /** Returns an exception that wraps an {@link Unsupported} rejection. */
  static RejectedException unsupported(String message) {
    return new RejectedException(new Unsupported(message));
  }
}
