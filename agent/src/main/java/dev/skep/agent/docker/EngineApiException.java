package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;

import com.fasterxml.jackson.core.JsonProcessingException;
import dev.skep.agent.runtime.RuntimeFailure;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An error response from a Docker Engine. The exception message is the engine's error message, with
 * credentials redacted.
 */
public final class EngineApiException extends IOException {
  private final int status;

  EngineApiException(int status, String body) {
    super(EngineErrors.explain(message(body).orElse("Status " + status + ": " + body).strip()));
    this.status = status;
  }

  /**
   * Returns the HTTP status that caused a failure, or 0 if the failure did not come from an engine
   * response.
   */
  public static int statusOf(RuntimeFailure failure) {
    return failure.getCause() instanceof EngineApiException apiError ? apiError.status : 0;
  }

  /** Returns the message of the error response that caused a failure, or else the failure's own. */
  public static String messageOf(RuntimeFailure failure) {
    return failure.getCause() instanceof EngineApiException apiError
        ? String.valueOf(apiError.getMessage())
        : failure.message();
  }

  /** Returns whether the response is a server error (5xx). */
  boolean isServerError() {
    return status >= HTTP_INTERNAL_ERROR;
  }

  private record ErrorBody(@Nullable String message) {}

  private static Optional<String> message(String body) {
    try {
      return Optional.ofNullable(EngineModel.MAPPER.readValue(body, ErrorBody.class))
          .map(ErrorBody::message);
    } catch (JsonProcessingException _) {
      // A proxy in front of the engine may return a body that is not JSON.
      return Optional.empty();
    }
  }
}
