package dev.skep.agent.runtime;

import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.api.Bytes;
import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The decrypted credentials of a registry login.
 *
 * @param header the credentials, encoded as an {@code X-Registry-Auth} header value
 * @param description names the login in error messages
 */
public record RegistryCredentials(Bytes header, String description) {
  /** Maximum length of each of several errors, so that all logins fit in a task's error. */
  private static final int MAX_ERROR_LENGTH = 300;

  /**
   * A request to a registry.
   *
   * @param <T> the result
   * @param <E> an exception that ends all attempts
   */
  @FunctionalInterface
  public interface Attempt<T, E extends Exception> {
    /** Sends the request with a header value, or without a login if it is empty. */
    T run(Optional<Bytes> header) throws RuntimeFailure, E;
  }

  /**
   * Tries each login in order, and then no login, and returns the first result. Registries report a
   * rejected login in many ways, including "not found", so only a timeout ends the attempts early.
   *
   * @throws RuntimeFailure if all attempts fail; the message names each login with its error, and
   *     the type is that of the first failure
   */
  public static <T, E extends Exception> T tryEach(
      List<RegistryCredentials> logins, Attempt<T, E> attempt) throws RuntimeFailure, E {
    if (logins.isEmpty()) {
      return attempt.run(Optional.empty());
    }
    List<RuntimeFailure> failures = new ArrayList<>();
    for (int i = 0; i <= logins.size(); i++) {
      try {
        return attempt.run(logins.stream().skip(i).findFirst().map(RegistryCredentials::header));
      } catch (RuntimeFailure e) {
        if (ConfigErrorClassifier.isOutOfSpace(e.message())) {
          // The login was accepted, and another one would fill the disk again.
          throw e;
        }
        failures.add(e);
        if (Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
            .anyMatch(TimeoutException.class::isInstance)) {
          break;
        }
      }
    }
    String message = describe(logins, failures);
    throw failures.getFirst() instanceof RuntimeFailure.Rejected
        ? new RuntimeFailure.Rejected(message, failures.getFirst())
        : new RuntimeFailure.Unavailable(message, failures.getFirst());
  }

  /** Omits the failure of the attempt without a login, which is expected for a private image. */
  private static String describe(List<RegistryCredentials> logins, List<RuntimeFailure> failures) {
    Map<String, String> byError = new LinkedHashMap<>();
    for (int i = 0; i < Math.min(logins.size(), failures.size()); i++) {
      byError.merge(
          failures.get(i).message(),
          logins.get(i).description(),
          (first, next) -> first + ", and " + next);
    }
    return byError.entrySet().stream()
        .map(entry ->
            (byError.size() == 1
                    ? entry.getKey()
                    : Strings.truncate(entry.getKey(), MAX_ERROR_LENGTH))
                + " (with "
                + entry.getValue()
                + ")")
        .collect(Collectors.joining("; "));
  }

  /** Returns the description, and never the credentials. */
  @Override
  public String toString() {
    return description;
  }
}
