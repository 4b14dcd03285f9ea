package dev.skep.server.rest;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.store.StoreException;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.tunnel.UnreachableException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps exceptions to HTTP error responses. Any exception that is not listed here is treated as an
 * internal error: it is logged in full, and the client receives only a generic message.
 */
final class ApiErrors {
  private static final Logger LOG = LoggerFactory.getLogger(ApiErrors.class);

  private ApiErrors() {}

  /** An HTTP status code and its error body. */
  record HttpError(int status, ErrorResponse body) {}

  /** Returns the error response for a failure. */
  static HttpError of(Throwable failure) {
    return switch (unwrap(failure)) {
      case ApiException apiError -> new HttpError(apiError.status(), apiError.body());
      case RejectedException rejected -> fromRejection(rejected.rejection());
      case StoreException store -> fromStoreFailure(store);
      case LifecycleException lifecycle -> fromLifecycleFailure(lifecycle);
      case UnreachableException unreachable ->
          error(503, ErrorResponse.NODE_UNREACHABLE, String.valueOf(unreachable.getMessage()));
      case Throwable unexpected -> {
        LOG.error("request failed with an internal error", unexpected);
        yield error(500, ErrorResponse.INTERNAL, "internal error; see the skepd log for details");
      }
    };
  }

  private static HttpError fromRejection(Rejection rejection) {
    String hint = rejection.hint();
    String message = rejection.message() + (hint.isEmpty() ? "" : "\n" + hint);
    return switch (rejection) {
      case Rejection.NotFound ignored -> error(404, ErrorResponse.NOT_FOUND, message);
      case Rejection.Ambiguous ignored -> error(400, ErrorResponse.AMBIGUOUS, message);
      case Rejection.AlreadyExists _, Rejection.NetworkExists _ ->
          error(409, ErrorResponse.ALREADY_EXISTS, message);
      case Rejection.Invalid _, Rejection.MalformedConstraint _ ->
          error(400, ErrorResponse.INVALID, message);
      case Rejection.FailedPrecondition _, Rejection.Temporary _, Rejection.Forbidden _ ->
          error(409, ErrorResponse.REJECTED, message);
      case Rejection.Unsupported ignored -> error(501, ErrorResponse.UNSUPPORTED, message);
    };
  }

  private static HttpError fromStoreFailure(StoreException failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case StoreException.Conflict ignored ->
          error(
              409,
              ErrorResponse.CONFLICT,
              message + "; the object is being modified concurrently, try again");
      case StoreException.Rejected ignored -> error(409, ErrorResponse.REJECTED, message);
      case StoreException.NotLeader ignored ->
          error(503, ErrorResponse.NO_QUORUM, StoreException.NoQuorum.MESSAGE);
      case StoreException.NoQuorum ignored -> error(503, ErrorResponse.NO_QUORUM, message);
      case StoreException.OutcomeUnknown ignored ->
          error(
              504,
              ErrorResponse.OUTCOME_UNKNOWN,
              message + "; the change may have been applied; check before retrying");
      case StoreException.Compacted ignored -> error(410, ErrorResponse.COMPACTED, message);
    };
  }

  private static HttpError fromLifecycleFailure(LifecycleException failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure.reason()) {
      case ALREADY_MEMBER, NOT_MEMBER -> error(409, ErrorResponse.MEMBERSHIP, message);
      case NOT_MANAGER -> error(503, ErrorResponse.NOT_MANAGER, message);
      case LOADING -> error(503, ErrorResponse.LOADING, message);
      case BAD_ADDRESS, BAD_TOKEN, WRONG_CLUSTER -> error(400, ErrorResponse.INVALID, message);
      case TOKEN_REJECTED -> error(403, ErrorResponse.REJECTED, message);
      case LEAVE_REJECTED -> error(409, ErrorResponse.REJECTED, message);
      case TIMEOUT -> error(504, ErrorResponse.TIMEOUT, message);
      case CANNOT_SERVE -> error(500, ErrorResponse.REJECTED, message);
    };
  }

  private static HttpError error(int status, String code, String message) {
    return new HttpError(status, ErrorResponse.of(code, message));
  }

  /** Returns the underlying cause of a failure, without the wrappers added by futures. */
  static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return (failure instanceof CompletionException || failure instanceof ExecutionException)
            && cause != null
        ? unwrap(cause)
        : failure;
  }
}
