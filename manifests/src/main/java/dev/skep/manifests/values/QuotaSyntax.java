package dev.skep.manifests.values;

import dev.skep.api.model.Quota;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses the limits of a quota, which manifests and the command line write in the same way. */
public final class QuotaSyntax {
  private static final List<String> KEYS = List.of("tasks", "cpus", "memory", "stored");

  private QuotaSyntax() {}

  /**
   * Parses limits such as {@code tasks=50} or {@code memory=8g}.
   *
   * @throws InvalidValueException if a name is unknown, or a value is not a positive amount
   */
  public static Quota parse(Map<String, String> limits) throws InvalidValueException {
    for (String key : limits.keySet()) {
      if (!KEYS.contains(key)) {
        throw new InvalidValueException(
            "invalid quota '" + key + "': must be one of " + String.join(", ", KEYS));
      }
    }
    return new Quota(
        limit(limits, "tasks", QuotaSyntax::parseCount),
        limit(limits, "cpus", Cpus::parseNanos),
        limit(limits, "memory", ByteSize::parse),
        limit(limits, "stored", ByteSize::parse));
  }

  private interface Parser {
    long parse(String text) throws InvalidValueException;
  }

  private static long limit(Map<String, String> limits, String key, Parser parser)
      throws InvalidValueException {
    @Nullable String text = limits.get(key);
    if (text == null) {
      return 0;
    }
    long amount = parser.parse(text);
    if (amount <= 0) {
      throw new InvalidValueException(
          "invalid quota '%s=%s': it must be greater than 0; omit it for the default"
              .formatted(key, text));
    }
    return amount;
  }

  private static long parseCount(String text) throws InvalidValueException {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new InvalidValueException(
          "invalid number of tasks '" + text + "': use a whole number such as 100");
    }
  }
}
