package dev.skep.cli.client;

import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ErrorResponse;
import java.util.List;

/** Thrown when a request to the daemon fails. The message is suitable for display to the user. */
public final class DaemonException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Error code used when no daemon responds. The codes that a daemon returns are defined in {@link
   * ErrorResponse}.
   */
  public static final String UNREACHABLE = "unreachable";

  /**
   * Error code used when the server's CA does not match the token, which was therefore not sent.
   */
  public static final String WRONG_CLUSTER = "wrong-cluster";

  private final transient ErrorResponse error;

  public DaemonException(ErrorResponse error) {
    // These errors are expected outcomes rather than bugs, so no stack trace is recorded.
    super(error.message(), null, false, false);
    this.error = error;
  }

  /**
   * Creates an exception from an error response.
   *
   * @param status the HTTP status code
   * @param text the response body
   */
  static DaemonException of(int status, String text) {
    try {
      ErrorResponse error = RecordMapper.read(JsonReader.read(text), ErrorResponse.class);
      if (!error.code().isEmpty()) {
        return new DaemonException(error);
      } else if (!error.message().isEmpty()) {
        // A manager's TCP listener omits the error code when it rejects a request before routing
        // it.
        String code = status == HTTP_UNAVAILABLE ? ErrorResponse.LOADING : ErrorResponse.REJECTED;
        return new DaemonException(ErrorResponse.of(code, error.message()));
      }
    } catch (IllegalArgumentException e) {
      // The body did not come from one of skepd's routes, so fall back to the status code.
    }
    return new DaemonException(
        ErrorResponse.of(ErrorResponse.INTERNAL, "skepd returned HTTP status " + status));
  }

  /** Creates an exception for a daemon that did not respond. */
  static DaemonException unreachable(String message) {
    return new DaemonException(ErrorResponse.of(UNREACHABLE, message));
  }

  /** Creates an exception for a request that was rejected by a server other than skepd. */
  static DaemonException rejected(String message) {
    return new DaemonException(ErrorResponse.of(ErrorResponse.REJECTED, message));
  }

  /** Returns an exception with the same error code and a different message. */
  public DaemonException withMessage(String message) {
    return new DaemonException(ErrorResponse.of(error.code(), message));
  }

  /** Returns the daemon's error response. */
  public ErrorResponse error() {
    return error;
  }

  /** Returns whether the error code is one of the given codes. */
  public boolean hasCode(String... codes) {
    return List.of(codes).contains(error.code());
  }

  /**
   * Returns whether the token is revoked, expired or incorrect, so that every manager rejects it.
   */
  public boolean isTokenRejected() {
    return hasCode(ErrorResponse.UNAUTHENTICATED);
  }

  /**
   * Returns whether the failure is transient, so that the same request may succeed later without
   * user action.
   */
  public boolean isTransient() {
    return hasCode(
        UNREACHABLE, ErrorResponse.LOADING, ErrorResponse.NO_QUORUM, ErrorResponse.CONFLICT);
  }
}
