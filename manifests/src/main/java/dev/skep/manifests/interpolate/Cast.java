package dev.skep.manifests.interpolate;

import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The type to which an interpolated string is converted where Compose expects a non-string value.
 */
enum Cast {
  INTEGER {
    @Override
    Optional<Scalar> of(Position at, String text) {
      try {
        return Optional.of(Scalar.integer(at, Long.parseLong(text)));
      } catch (NumberFormatException e) {
        return Optional.empty();
      }
    }
  },
  /**
   * A file mode. The Docker CLI parses it as a plain integer. In the default mode it remains a
   * string and is parsed as octal.
   */
  FILE_MODE {
    @Override
    Optional<Scalar> of(Position at, String text) {
      return INTEGER.of(at, text);
    }
  },
  FLOAT {
    @Override
    Optional<Scalar> of(Position at, String text) {
      if (text.isEmpty() || Character.isLetter(text.charAt(text.length() - 1))) {
        return Optional.empty(); // Java would accept "1d" and "NaN" as numbers.
      }
      try {
        String digits = text.replaceAll("(?<=[0-9])_(?=[0-9])", "");
        double value = Double.parseDouble(digits);
        return Double.isInfinite(value)
            ? Optional.empty()
            : Optional.of(new Scalar(at, Type.FLOAT, Double.toString(value)));
      } catch (NumberFormatException e) {
        return Optional.empty();
      }
    }
  },
  BOOLEAN {
    @Override
    Optional<Scalar> of(Position at, String text) {
      String lowerCase = text.toLowerCase(Locale.ROOT);
      return TRUE_VALUES.contains(lowerCase) || FALSE_VALUES.contains(lowerCase)
          ? Optional.of(Scalar.bool(at, TRUE_VALUES.contains(lowerCase)))
          : Optional.empty();
    }
  };

  private static final Set<String> TRUE_VALUES = Set.of("y", "yes", "true", "on");
  private static final Set<String> FALSE_VALUES = Set.of("n", "no", "false", "off");

  /** Converts the string, or returns empty if it is not a valid value of this type. */
  abstract Optional<Scalar> of(Position at, String text);

  /** Returns a description of the type for error messages. */
  String description() {
    return switch (this) {
      case INTEGER, FILE_MODE -> "an integer";
      case FLOAT -> "a number";
      case BOOLEAN -> "true or false";
    };
  }
}
