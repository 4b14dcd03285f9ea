package dev.skep.api.wire.json;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses JSON into a {@link Tree}. */
public final class JsonReader {
  /**
   * Maximum nesting depth. No daemon response is this deep, and the limit prevents a stack
   * overflow.
   */
  private static final int MAX_DEPTH = 200;

  private static final int HEX_DIGITS = 4;
  private static final int HEX = 16;

  private final String text;
  private int offset;

  private JsonReader(String text) {
    this.text = text;
  }

  /**
   * Parses a JSON document.
   *
   * @throws IllegalArgumentException if the input is not valid JSON; the message gives the offset
   *     of the error
   */
  public static Tree read(String text) {
    JsonReader reader = new JsonReader(text);
    Tree value = reader.value(0);
    reader.skipSpace();
    if (reader.offset < text.length()) {
      throw reader.unexpected();
    }
    return value;
  }

  private Tree value(int depth) {
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("JSON nesting depth exceeds " + MAX_DEPTH);
    }
    skipSpace();
    return switch (peek()) {
      case '{' -> object(depth);
      case '[' -> array(depth);
      case '"' -> Tree.of(string());
      case 't' -> literal("true", Tree.of(true));
      case 'f' -> literal("false", Tree.of(false));
      case 'n' -> literal("null", Scalar.NULL_VALUE);
      default -> number();
    };
  }

  private Tree object(int depth) {
    Map<String, Tree> fields = new LinkedHashMap<>();
    offset++;
    skipSpace();
    if (peek() != '}') {
      do {
        skipSpace();
        String name = string();
        skipSpace();
        expect(':');
        fields.put(name, value(depth + 1));
        skipSpace();
      } while (consumeComma());
    }
    expect('}');
    return Tree.of(fields);
  }

  private Tree array(int depth) {
    List<Tree> values = new ArrayList<>();
    offset++;
    skipSpace();
    if (peek() != ']') {
      do {
        values.add(value(depth + 1));
        skipSpace();
      } while (consumeComma());
    }
    expect(']');
    return Tree.of(values);
  }

  private boolean consumeComma() {
    if (peek() == ',') {
      offset++;
      return true;
    }
    return false;
  }

  private String string() {
    expect('"');
    int start = offset;
    while (peek() != '"' && peek() != '\\') {
      offset++;
    }
    if (peek() == '"') {
      return text.substring(start, offset++);
    }
    StringBuilder result = new StringBuilder(text.substring(start, offset));
    while (peek() != '"') {
      char next = text.charAt(offset++);
      result.append(next == '\\' ? escaped() : next);
    }
    offset++;
    return result.toString();
  }

  private char escaped() {
    char kind = peek();
    offset++;
    return switch (kind) {
      case '"', '\\', '/' -> kind;
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'u' -> unicode();
      default -> throw unexpected();
    };
  }

  private char unicode() {
    if (offset + HEX_DIGITS > text.length()) {
      throw unexpected();
    }
    try {
      char value = (char) Integer.parseInt(text, offset, offset + HEX_DIGITS, HEX);
      offset += HEX_DIGITS;
      return value;
    } catch (NumberFormatException e) {
      throw unexpected();
    }
  }

  private Tree number() {
    int start = offset;
    while (offset < text.length() && "+-.eE0123456789".indexOf(text.charAt(offset)) >= 0) {
      offset++;
    }
    String digits = text.substring(start, offset);
    try {
      Double.parseDouble(digits);
    } catch (NumberFormatException e) {
      offset = start;
      throw unexpected();
    }
    return Tree.number(digits);
  }

  private Tree literal(String literal, Tree value) {
    if (!text.startsWith(literal, offset)) {
      throw unexpected();
    }
    offset += literal.length();
    return value;
  }

  private void skipSpace() {
    while (offset < text.length() && " \t\r\n".indexOf(text.charAt(offset)) >= 0) {
      offset++;
    }
  }

  private char peek() {
    if (offset >= text.length()) {
      throw new IllegalArgumentException("unexpected end of JSON input");
    }
    return text.charAt(offset);
  }

  private void expect(char expected) {
    if (peek() != expected) {
      throw unexpected();
    }
    offset++;
  }

  private IllegalArgumentException unexpected() {
    return new IllegalArgumentException(
        offset < text.length()
            ? "invalid JSON: unexpected '" + text.charAt(offset) + "' at offset " + offset
            : "unexpected end of JSON input");
  }
}
