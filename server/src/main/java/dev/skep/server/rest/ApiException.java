package dev.skep.server.rest;

import dev.skep.api.wire.rest.ErrorResponse;

/** An error response of the native API. */
final class ApiException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;
  private final transient ErrorResponse body;

  ApiException(int status, ErrorResponse body) {
    // These are expected outcomes, so skip the cost of capturing a stack trace.
    super(body.message(), null, false, false);
    this.status = status;
    this.body = body;
  }

  ApiException(int status, String code, String message) {
    this(status, ErrorResponse.of(code, message));
  }

  static ApiException invalid(String message) {
    return new ApiException(400, ErrorResponse.INVALID, message);
  }

  static ApiException notFound(String message) {
    return new ApiException(404, ErrorResponse.NOT_FOUND, message);
  }

  int status() {
    return status;
  }

  ErrorResponse body() {
    return body;
  }
}
