package dev.skep.server.rest;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.ops.access.OperationException;
import java.util.List;

/** Maps failures to the status codes and error codes of the native API. */
final class ApiErrors {
  private ApiErrors() {}

  /** Returns the error response for a failure. */
  static ApiException of(Throwable failure) {
    if (Futures.unwrap(failure) instanceof ApiException own) {
      return own;
    }
    OperationException cause = OperationException.of(failure);
    return switch (cause.reason()) {
      case INVALID, MALFORMED_CONSTRAINT, BAD_ADDRESS, BAD_TOKEN ->
          error(400, ErrorResponse.INVALID, cause);
      case AMBIGUOUS -> error(400, ErrorResponse.AMBIGUOUS, cause);
      case DENIED, TOKEN_REJECTED, WRONG_UNLOCK_KEY -> error(403, ErrorResponse.REJECTED, cause);
      case NOT_FOUND -> error(404, ErrorResponse.NOT_FOUND, cause);
      case ALREADY_EXISTS, NETWORK_EXISTS -> error(409, ErrorResponse.ALREADY_EXISTS, cause);
      case FAILED_PRECONDITION, LEAVE_REJECTED, NOT_LOCKED ->
          error(409, ErrorResponse.REJECTED, cause);
      case FORCE_REQUIRED ->
          error(
              409,
              abandoned(cause).isEmpty()
                  ? ErrorResponse.FORCE_REQUIRED
                  : ErrorResponse.ABANDON_REQUIRED,
              cause);
      case CONFLICT -> error(409, ErrorResponse.CONFLICT, cause);
      case MEMBERSHIP -> error(409, ErrorResponse.MEMBERSHIP, cause);
      case COMPACTED -> error(410, ErrorResponse.COMPACTED, cause);
      case INVALID_MANIFEST -> error(422, ErrorResponse.INVALID_MANIFEST, cause);
      case RATE_LIMITED -> error(429, ErrorResponse.RATE_LIMITED, cause);
      case CANNOT_SERVE -> error(500, ErrorResponse.REJECTED, cause);
      case INTERNAL -> error(500, ErrorResponse.INTERNAL, cause);
      case UNSUPPORTED -> error(501, ErrorResponse.UNSUPPORTED, cause);
      case NO_QUORUM -> error(503, ErrorResponse.NO_QUORUM, cause);
      case NOT_MANAGER -> error(503, ErrorResponse.NOT_MANAGER, cause);
      case MANAGER_UNAVAILABLE -> error(503, ErrorResponse.MANAGER_UNAVAILABLE, cause);
      case LOADING -> error(503, ErrorResponse.LOADING, cause);
      case LOCKED -> error(503, ErrorResponse.LOCKED, cause);
      case NODE_UNREACHABLE -> error(503, ErrorResponse.NODE_UNREACHABLE, cause);
      case OUTCOME_UNKNOWN -> error(504, ErrorResponse.OUTCOME_UNKNOWN, cause);
      case TIMEOUT -> error(504, ErrorResponse.TIMEOUT, cause);
    };
  }

  private static ApiException error(int status, String code, OperationException cause) {
    return new ApiException(
        status,
        new ErrorResponse(
            code, String.valueOf(cause.getMessage()), cause.problems(), abandoned(cause)));
  }

  private static List<String> abandoned(OperationException cause) {
    return cause.unconfirmed().map(Rejection.ForceRequired::volumes).orElse(List.of());
  }
}
