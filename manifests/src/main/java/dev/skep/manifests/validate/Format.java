package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.Cpus;
import dev.skep.manifests.values.FileMode;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.GoTime;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** An additional constraint on the format of a scalar value, beyond its type. */
enum Format {
  ANY,
  DURATION,
  /** A duration in version 3.4 and later. Earlier versions accept any string. */
  DURATION_SINCE_3_4,
  PORT,
  NOT_NEGATIVE,
  BYTES,
  /** A single port number, in a field where users often mistakenly write a range. */
  PORT_NUMBER,
  /** A value of any type that is converted to a string. */
  AS_TEXT,
  /** A number of CPUs, which may be fractional. */
  CPUS,
  /** File permission bits in octal. */
  FILE_MODE,
  UPDATE_ORDER;

  private static final int DURATIONS_CHECKED_SINCE = 4;
  private static final Set<String> ORDERS = Set.of("start-first", "stop-first");

  private static final Pattern INTEGER_PATTERN = Pattern.compile("[-+]?[0-9]{1,19}");
  private static final Pattern NUMBER_PATTERN =
      Pattern.compile("[-+]?[0-9]{1,19}(?:\\.[0-9]{1,19})?");

  /** Returns whether a quoted string can be parsed as one of the given types. */
  static boolean canParse(String text, Set<Type> types) {
    return types.contains(Type.BOOLEAN) && (text.equals("true") || text.equals("false"))
        || types.contains(Type.INTEGER) && INTEGER_PATTERN.matcher(text).matches()
        || types.contains(Type.FLOAT) && NUMBER_PATTERN.matcher(text).matches();
  }

  boolean isDuration() {
    return this == DURATION || this == DURATION_SINCE_3_4;
  }

  /** Returns a hint to append to the error message for a value of the wrong type. */
  String typeMismatchHint() {
    return this == PORT_NUMBER
        ? "; use a separate entry for each port, such as {target: 80, published: 8080, mode: host}"
        : "";
  }

  /**
   * Returns the result of converting a value to a string, or empty if the result equals the source
   * text.
   */
  Optional<String> convertedString(Scalar value) {
    String text = value.type() == Type.TIME ? GoTime.toGoString(value.text()) : value.text();
    return this != AS_TEXT || value.isNull() || text.equals(value.sourceText())
        ? Optional.empty()
        : Optional.of(text);
  }

  /** Validates a value and returns the error message, or empty if the value is valid. */
  Optional<String> problem(Scalar value, int version) {
    try {
      switch (this) {
        case ANY, AS_TEXT, PORT_NUMBER -> {}
        case DURATION -> GoDuration.parse(value.text());
        case DURATION_SINCE_3_4 -> {
          if (version >= DURATIONS_CHECKED_SINCE) {
            GoDuration.parse(value.text());
          }
        }
        case PORT -> {
          if (value.type() != Type.FLOAT || version >= ValueSchema.COMPOSE_SPEC) {
            PortSpec.parse(value.text());
          }
        }
        case BYTES -> {
          // The Docker CLI parses sizes later, when it converts values to its own types.
          if (version >= ValueSchema.COMPOSE_SPEC) {
            ByteSize.parse(value.text());
          }
        }
        case CPUS -> Cpus.parseNanos(value.text());
        case FILE_MODE -> FileMode.parse(value.text());
        case NOT_NEGATIVE -> {
          if (value.text().startsWith("-")) {
            return Optional.of("'" + value.text() + "' must not be negative");
          }
        }
        case UPDATE_ORDER -> {
          if (!ORDERS.contains(value.text())) {
            return Optional.of(
                "'" + value.text() + "' is not a valid order; use start-first or stop-first");
          }
        }
      }
      return Optional.empty();
    } catch (InvalidValueException e) {
      return Optional.of(e.problem());
    }
  }
}
