package dev.skep.server.dockerapi;

import dev.skep.api.util.Futures;
import dev.skep.server.ops.access.OperationException;

/** Maps all failures to the status codes and messages that the Docker Engine returns for them. */
final class DockerErrors {
  private DockerErrors() {}

  /** Converts a failure to the error response for the client. */
  static DockerException of(Throwable failure) {
    if (Futures.unwrap(failure) instanceof DockerException own) {
      return own;
    }
    OperationException cause = OperationException.of(failure);
    String message = cause.dockerMessage();
    return switch (cause.reason()) {
      case AMBIGUOUS, BAD_ADDRESS, TOKEN_REJECTED -> DockerException.invalid(message);
      case INVALID, INVALID_MANIFEST -> DockerException.invalid(rpc("InvalidArgument", message));
      case FAILED_PRECONDITION -> DockerException.invalid(rpc("FailedPrecondition", message));
      // Swarm has no such error, so the message includes the hint that names a skep command.
      case FORCE_REQUIRED ->
          DockerException.invalid(rpc("FailedPrecondition", String.valueOf(cause.getMessage())));
      case WRONG_UNLOCK_KEY -> new DockerException(401, message);
      case NOT_LOCKED -> new DockerException(409, message);
      case RATE_LIMITED -> new DockerException(429, message);
      case DENIED -> new DockerException(403, message);
      case NOT_FOUND -> DockerException.notFound(message);
      // The Docker Engine checks for duplicate network names itself, so there is no gRPC prefix.
      case NETWORK_EXISTS -> new DockerException(409, message);
      case ALREADY_EXISTS -> new DockerException(409, rpc("AlreadyExists", message));
      // SwarmKit does not set a gRPC status code for these errors.
      case MALFORMED_CONSTRAINT, NO_QUORUM, CONFLICT ->
          new DockerException(500, rpc("Unknown", message));
      case OUTCOME_UNKNOWN -> new DockerException(500, rpc("DeadlineExceeded", message));
      case COMPACTED -> new DockerException(500, rpc("OutOfRange", message));
      case BAD_TOKEN, CANNOT_SERVE, INTERNAL -> new DockerException(500, message);
      case UNSUPPORTED -> DockerException.unsupported(message);
      case MEMBERSHIP,
          NOT_MANAGER,
          MANAGER_UNAVAILABLE,
          LOADING,
          LOCKED,
          LEAVE_REJECTED,
          TIMEOUT,
          NODE_UNREACHABLE ->
          new DockerException(503, message);
    };
  }

  /**
   * Formats a message as a gRPC error, the way the Docker Engine relays errors from Swarm managers.
   */
  static String rpc(String code, String message) {
    return "rpc error: code = " + code + " desc = " + message;
  }
}
