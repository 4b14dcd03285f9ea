package dev.skep.api.value;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates user-specified names according to Swarm's rules. */
public final class NameRules {
  /**
   * Maximum length of a service, network, or stack name. It equals the maximum length of a DNS
   * label (RFC 1035).
   */
  public static final int MAX_OBJECT_NAME_LENGTH = 63;

  /** Maximum length of a secret or config name. */
  public static final int MAX_FILE_NAME_LENGTH = 64;

  private static final Pattern OBJECT =
      Pattern.compile("[a-zA-Z0-9](?:[-_a-zA-Z0-9]*[a-zA-Z0-9])?");
  private static final Pattern FILE = Pattern.compile("[a-zA-Z0-9](?:[-_.a-zA-Z0-9]*[a-zA-Z0-9])?");
  private static final Pattern COMPOSE = Pattern.compile("[-_.a-zA-Z0-9]+");

  private NameRules() {}

  /**
   * Validates the name of a service, network, or stack. Returns an error message, or empty if the
   * name is valid.
   */
  public static Optional<String> validateObjectName(String name) {
    return validate(name, OBJECT, MAX_OBJECT_NAME_LENGTH, "letters, digits, '-' and '_'");
  }

  /**
   * Validates the name of a node's dedication. Returns an error message, or empty if it is valid.
   */
  public static Optional<String> validateDedication(String name) {
    return validateObjectName(name).isEmpty() && name.equals(name.toLowerCase(Locale.ROOT))
        ? Optional.empty()
        : Optional.of(
            "'dedicated' must be a name of at most %d lowercase letters, digits, '-' and '_' that starts and ends with a letter or digit"
                .formatted(MAX_OBJECT_NAME_LENGTH));
  }

  /**
   * Validates the name of a secret or config. Returns an error message, or empty if the name is
   * valid.
   */
  public static Optional<String> validateFileName(String name) {
    return validate(name, FILE, MAX_FILE_NAME_LENGTH, "letters, digits, '-', '_' and '.'");
  }

  /**
   * Converts a name that Docker Compose allows to that of a service or network. Dots become
   * hyphens, and punctuation at either end is removed. A valid name is unchanged.
   */
  public static String toObjectName(String name) {
    return toFileName(name).replace('.', '-');
  }

  /** Like {@link #toObjectName}, but for a secret or config, which keeps its inner dots. */
  public static String toFileName(String name) {
    Matcher valid = FILE.matcher(name);
    return COMPOSE.matcher(name).matches() && valid.find() ? valid.group() : name;
  }

  private static Optional<String> validate(
      String name, Pattern allowed, int max, String allowedDescription) {
    if (name.isEmpty()) {
      return Optional.of("name must not be empty");
    }
    if (name.length() > max) {
      return Optional.of("name '" + name + "' is longer than " + max + " characters");
    }
    return allowed.matcher(name).matches()
        ? Optional.empty()
        : Optional.of(
            "name '"
                + name
                + "' may contain only "
                + allowedDescription
                + ", and must start and end with a letter or digit");
  }
}
