package dev.skep.manifests.interpolate;

import dev.skep.manifests.input.Environment;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.values.InvalidValueException;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses an env file the same way as {@code docker compose}. Each line has the form {@code
 * NAME=value}, {@code export NAME=value} or {@code NAME: value}. A name without a value takes its
 * value from the surrounding environment.
 *
 * <p>Quotes around a value are removed, and a quoted value can span multiple lines. A {@code #}
 * that follows whitespace starts a comment. Variables are interpolated into all values except
 * single-quoted ones.
 *
 * @see <a href="https://docs.docker.com/reference/compose-file/services/#env_file-format">Env file
 *     format</a>
 */
public final class DotEnv {
  /**
   * Maximum total length of all values, in characters. The limit is needed because a value can
   * reference another value many times.
   */
  private static final long MAX_CHARACTERS = 1_000_000;

  /** Matches the start of an assignment, or a line that contains only a name. */
  private static final Pattern NAME =
      Pattern.compile(
          "(?:export[ \\t]+)?([A-Za-z0-9_][A-Za-z0-9_./-]*)[ \\t]*(?:([=:])|(?=\\n)|$)");

  private static final Pattern COMMENT = Pattern.compile("[ \\t]#.*", Pattern.DOTALL);

  /** Matches the text that is allowed after a quoted value. */
  private static final Pattern AFTER_QUOTE = Pattern.compile("[ \\t]*(?:#[^\\n]*)?(?:\\n|$)");

  private final String text;
  private final Environment environment;
  private final Consumer<String> warnings;
  private final SequencedMap<String, String> variables = new LinkedHashMap<>();
  private long characters = 0;
  private int offset = 0;
  private int line = 1;

  private DotEnv(String text, Environment environment, Consumer<String> warnings) {
    this.text = text;
    this.environment = environment;
    this.warnings = warnings;
  }

  /**
   * Parses an env file. If a variable is assigned more than once, the last value wins.
   *
   * @param text the file content
   * @param environment looks up variables that are not defined earlier in the file
   * @param warnings receives warnings, each of which includes the line number
   * @throws InvalidValueException if a line is invalid; the message includes the line number but
   *     never a value
   */
  public static SequencedMap<String, String> parse(
      String text, Environment environment, Consumer<String> warnings)
      throws InvalidValueException {
    String lines = text.startsWith("\uFEFF") ? text.substring(1) : text;
    DotEnv file = new DotEnv(lines.replace("\r\n", "\n"), environment, warnings);
    while (file.findStatement()) {
      file.parseStatement();
    }
    return file.variables;
  }

  /**
   * Advances to the next line that is neither empty nor a comment. Returns false at the end of the
   * file.
   */
  private boolean findStatement() {
    while (offset < text.length()) {
      char next = text.charAt(offset);
      if (next == '#') {
        offset = endOfLine();
      } else if (Character.isWhitespace(next)) {
        line += next == '\n' ? 1 : 0;
        offset++;
      } else {
        return true;
      }
    }
    return false;
  }

  private int endOfLine() {
    int end = text.indexOf('\n', offset);
    return end < 0 ? text.length() : end;
  }

  private void parseStatement() throws InvalidValueException {
    Matcher name = NAME.matcher(text).region(offset, text.length());
    if (!name.lookingAt()) {
      throw new InvalidValueException(
          "line " + line + " is not a valid variable assignment; use the format NAME=value");
    }
    offset = name.end();
    if (name.group(2) == null) {
      environment.lookup(name.group(1)).ifPresent(value -> variables.put(name.group(1), value));
    } else {
      String value = value();
      characters += value.length();
      variables.put(name.group(1), value);
    }
  }

  private String value() throws InvalidValueException {
    int valueStart = offset;
    while (offset < text.length() && (text.charAt(offset) == ' ' || text.charAt(offset) == '\t')) {
      offset++;
    }
    char first = offset < text.length() ? text.charAt(offset) : '\n';
    if (first == '\'' || first == '"') {
      int startLine = line;
      String quoted = quoted(first);
      return first == '"' ? interpolate(unescape(quoted), startLine) : quoted;
    }
    // Keep the leading whitespace, because a comment starts only after whitespace.
    String rest = text.substring(valueStart, endOfLine());
    offset = endOfLine();
    return interpolate(COMMENT.matcher(rest).replaceFirst("").strip(), line);
  }

  /**
   * Reads a quoted value. Only escaped single quotes are unescaped here; other escape sequences are
   * preserved.
   */
  private String quoted(char quote) throws InvalidValueException {
    StringBuilder value = new StringBuilder();
    int startLine = line;
    for (int i = offset + 1; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next == quote) {
        Matcher rest = AFTER_QUOTE.matcher(text).region(i + 1, text.length());
        if (!rest.lookingAt()) {
          throw new InvalidValueException(
              ("line %s: unexpected text after the closing quote; enclose the whole value in"
                      + " quotes")
                  .formatted(line));
        }
        offset = i + 1 + rest.group().stripTrailing().length();
        return value.toString();
      }
      line += next == '\n' ? 1 : 0;
      if (next == '\\' && i + 1 < text.length()) {
        char escaped = text.charAt(++i);
        value.append(escaped == quote && quote == '\'' ? "" : "\\").append(escaped);
        line += escaped == '\n' ? 1 : 0;
      } else {
        value.append(next);
      }
    }
    throw new InvalidValueException("line " + startLine + ": missing closing quote");
  }

  /**
   * Resolves escape sequences. An escaped dollar sign becomes {@code $$} so that interpolation
   * treats it as a literal.
   */
  private static String unescape(String text) {
    StringBuilder result = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next != '\\') {
        result.append(next);
        continue;
      }
      char escaped = text.charAt(++i);
      switch (escaped) {
        case 'n' -> result.append('\n');
        case 'r' -> result.append('\r');
        case 't' -> result.append('\t');
        case '$' -> result.append("$$");
        case '"', '\\' -> result.append(escaped);
        default -> result.append(next).append(escaped);
      }
    }
    return result.toString();
  }

  private String interpolate(String value, int lineNumber) throws InvalidValueException {
    try {
      return Template.substitute(
          value,
          name -> Optional.ofNullable(variables.get(name)).or(() -> environment.lookup(name)),
          Dialect.COMPOSE_SPEC,
          MAX_CHARACTERS - characters,
          name ->
              warnings.accept(
                  ("line %s: variable %s is not set; defaulting to an empty string. For a literal"
                          + " dollar sign, use $$ or single quotes")
                      .formatted(lineNumber, name)));
    } catch (InvalidValueException e) {
      throw new InvalidValueException("line " + lineNumber + ": " + e.problem());
    }
  }
}
