package dev.skep.api.value;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the parts of a task's error whose wording the Docker Engine or Swarm defines. */
public final class DockerTaskErrors {
  /** Matches the Docker Engine's errors for an occupied host port, and captures the port. */
  private static final Pattern PORT_CONFLICT =
      Pattern.compile(
          "external connectivity.*?(?:bind host port(?: for)?|Bind for|listen \\w+)"
              + " (?:\\[[^]]*]|[\\d.]*|::):(\\d+).*(?:address already in use|already allocated)");

  private DockerTaskErrors() {}

  /** Returns the host port that the engine could not bind, or empty for any other error. */
  public static Optional<String> findOccupiedPort(String error) {
    Matcher conflict = PORT_CONFLICT.matcher(error);
    return conflict.find() ? Optional.of(conflict.group(1)) : Optional.empty();
  }

  /** Removes Swarm's prefix from an error such as {@code task: non-zero exit (1)}. */
  public static String withoutPrefix(String error) {
    return error.replaceFirst("^task: ", "");
  }
}
