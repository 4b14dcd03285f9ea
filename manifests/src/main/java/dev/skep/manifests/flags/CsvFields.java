package dev.skep.manifests.flags;

import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Parses a flag value in the long syntax, {@code key=value,key=value}. The value is one line of CSV
 * (RFC 4180), so a field that contains commas must be enclosed in double quotes.
 */
final class CsvFields {
  private CsvFields() {}

  /**
   * One field of a flag value.
   *
   * @param key the key, in lower case
   * @param value the value, or an empty string if the field has no {@code =}
   * @param bare whether the field has no {@code =}
   * @param text the field as the user wrote it
   */
  record Field(String key, String value, boolean bare, String text) {
    /** Parses the field as a boolean. A field without a value is true. */
    boolean asBoolean() throws InvalidValueException {
      return switch (value.toLowerCase(Locale.ROOT)) {
        case "" -> {
          if (!bare) {
            throw invalidValue();
          }
          yield true;
        }
        case "true", "1" -> true;
        case "false", "0" -> false;
        default -> throw invalidValue();
      };
    }

    private InvalidValueException invalidValue() {
      return new InvalidValueException("invalid value for '" + key + "': " + value);
    }

    InvalidValueException unexpected() {
      return new InvalidValueException("unexpected key '" + key + "' in '" + text + "'");
    }
  }

  static List<Field> of(String text) throws InvalidValueException {
    List<Field> fields = new ArrayList<>();
    for (String field : split(text)) {
      int equals = field.indexOf('=');
      String key = equals < 0 ? field : field.substring(0, equals);
      fields.add(
          new Field(
              key.strip().toLowerCase(Locale.ROOT),
              equals < 0 ? "" : field.substring(equals + 1),
              equals < 0,
              field));
    }
    return fields;
  }

  private static List<String> split(String text) throws InvalidValueException {
    List<String> fields = new ArrayList<>();
    StringBuilder field = new StringBuilder();
    boolean quoted = false;
    for (int i = 0; i < text.length(); i++) {
      char character = text.charAt(i);
      boolean atFieldStart = field.isEmpty() && (i == 0 || text.charAt(i - 1) == ',');
      if (character == '"' && (quoted || atFieldStart)) {
        boolean doubled = quoted && i + 1 < text.length() && text.charAt(i + 1) == '"';
        if (doubled) {
          field.append('"');
          i++;
        } else {
          quoted = !quoted;
        }
      } else if (character == ',' && !quoted) {
        fields.add(field.toString());
        field.setLength(0);
      } else {
        field.append(character);
      }
    }
    if (quoted) {
      throw new InvalidValueException("'" + text + "' is missing a closing quote");
    }
    fields.add(field.toString());
    return fields;
  }
}
