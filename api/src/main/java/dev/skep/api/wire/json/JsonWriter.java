package dev.skep.api.wire.json;

import java.util.Iterator;

/** Serializes a {@link Tree} as JSON. */
public final class JsonWriter {
  private static final char FIRST_PRINTABLE = ' ';

  private final StringBuilder out = new StringBuilder();
  private final String indent;

  private JsonWriter(String indent) {
    this.indent = indent;
  }

  /** Returns the value as JSON on a single line. */
  public static String compact(Tree value) {
    JsonWriter writer = new JsonWriter("");
    writer.write(value, "");
    return writer.out.toString();
  }

  /**
   * Returns the value as JSON indented with four spaces per level, like the output of {@code docker
   * inspect}.
   */
  public static String pretty(Tree value) {
    JsonWriter writer = new JsonWriter("    ");
    writer.write(value, "\n");
    return writer.out.toString();
  }

  private void write(Tree value, String lineBreak) {
    switch (value) {
      case Scalar scalar when scalar.isNull() -> out.append("null");
      case Scalar scalar when scalar.isText() || isNonFinite(scalar) -> quote(scalar.text(), out);
      case Scalar scalar -> out.append(scalar.text());
      case Sequence items -> {
        String inner = lineBreak + indent;
        String separator = items.items().isEmpty() ? "" : inner;
        out.append('[');
        for (Tree item : items.items()) {
          out.append(separator);
          write(item, inner);
          separator = "," + inner;
        }
        out.append(items.items().isEmpty() ? "" : lineBreak).append(']');
      }
      case Mapping fields -> writeFields(fields, lineBreak);
    }
  }

  /**
   * Returns whether the number is infinity or NaN ({@code .inf} or {@code .nan} in YAML), which
   * JSON cannot represent.
   */
  private static boolean isNonFinite(Scalar scalar) {
    return scalar.isNumber()
        && Character.isLetter(scalar.text().charAt(scalar.text().length() - 1));
  }

  private void writeFields(Mapping fields, String lineBreak) {
    String inner = lineBreak + indent;
    out.append('{');
    for (var entries = fields.entries().entrySet().iterator(); entries.hasNext(); ) {
      var entry = entries.next();
      out.append(inner);
      quote(entry.getKey(), out);
      out.append(indent.isEmpty() ? ":" : ": ");
      write(entry.getValue().value(), inner);
      out.append(comma(entries));
    }
    out.append(fields.entries().isEmpty() ? "" : lineBreak).append('}');
  }

  private static String comma(Iterator<?> remaining) {
    return remaining.hasNext() ? "," : "";
  }

  /** Appends a string as a quoted and escaped JSON string literal. */
  public static void quote(String text, StringBuilder out) {
    out.append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '"' -> out.append("\\\"");
        case '\\' -> out.append("\\\\");
        case '\n' -> out.append("\\n");
        case '\r' -> out.append("\\r");
        case '\t' -> out.append("\\t");
        default -> {
          if (c < FIRST_PRINTABLE || c == '\u007f') {
            out.append(String.format("\\u%04x", (int) c));
          } else {
            out.append(c);
          }
        }
      }
    }
    out.append('"');
  }
}
