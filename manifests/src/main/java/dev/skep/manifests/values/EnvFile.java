package dev.skep.manifests.values;

import dev.skep.api.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * An env file as {@code docker stack} parses it, with one {@code NAME=value} per line. Values are
 * taken literally, without quote removal or interpolation. A name without a value takes its value
 * from the surrounding environment.
 *
 * @param lines the lines that set a variable, in file order
 * @param syntaxWarnings the syntax that was probably written for another parser, each with the
 *     number of the first line that uses it
 */
public record EnvFile(List<Line> lines, Map<SyntaxWarning, Integer> syntaxWarnings) {
  /**
   * Maximum size of an env file. Env files are small, so a larger file was probably specified by
   * mistake.
   */
  public static final int MAX_BYTES = 1_000_000;

  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** Maximum line length in characters. The Docker CLI also rejects longer lines. */
  private static final int MAX_LINE_LENGTH = 65_535;

  /** Matches lines that the Docker CLI rejects but whose meaning is unambiguous. */
  private static final Pattern LENIENT_SYNTAX =
      Pattern.compile(
          "(export[ \\t]+)?([A-Za-z_][A-Za-z0-9_.]*)(?:[ \\t]*(?:=|:(?=[ \\t]))[ \\t]*(.*))?");

  /** Matches leading whitespace and the carriage return of a Windows line ending. */
  private static final Pattern IGNORED_WHITESPACE = Pattern.compile("\\A[ \\t]+|\\r\\z");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]+");
  private static final Pattern REFERENCE = Pattern.compile("\\$(?:\\{[A-Za-z_]|\\$)");
  private static final Pattern COMMENT = Pattern.compile("[ \\t]#");

  public EnvFile {
    lines = List.copyOf(lines);
    Map<SyntaxWarning, Integer> ordered = new EnumMap<>(SyntaxWarning.class);
    ordered.putAll(syntaxWarnings);
    syntaxWarnings = Collections.unmodifiableMap(ordered);
  }

  /**
   * A line that sets a variable.
   *
   * @param number the 1-based line number
   * @param name the variable name
   * @param value the value, or empty if the line contains only a name
   */
  public record Line(int number, String name, Optional<String> value) {}

  /**
   * Syntax that shells, frameworks and {@code docker compose} interpret differently from {@code
   * docker stack}.
   */
  public enum SyntaxWarning {
    QUOTES("the surrounding quotes are part of the value; remove them"),
    OPEN_QUOTE(
        "unterminated quoted value; multi-line values are not supported, so put it on one line"),
    COMMENT("'#' and the text after it are part of the value; move the comment to its own line"),
    REFERENCE("$$ and ${…} are not expanded; use the literal value"),
    TRAILING_WHITESPACE("trailing whitespace is part of the value; remove it"),
    EXPORT("'export' is ignored here, but docker stack rejects it; remove it"),
    SPACED_SEPARATOR(
        "the line is read as NAME=value, but docker stack rejects this syntax; use NAME=value"),
    MISSING_SEPARATOR("the line has no '=' and sets nothing; use NAME=value");

    private final String message;

    SyntaxWarning(String message) {
      this.message = message;
    }

    /** Returns the warning message, which explains how a line with this syntax is parsed. */
    public String message() {
      return message;
    }
  }

  /**
   * Parses an env file as the Docker CLI does.
   *
   * @param text the file content, as decoded by {@link #text}
   * @throws InvalidValueException if a line is invalid; the message includes the line number
   */
  public static EnvFile parse(String text) throws InvalidValueException {
    return parse(text, false);
  }

  /**
   * Parses an env file, and also accepts unambiguous syntax that the Docker CLI rejects: {@code
   * export NAME=value} and whitespace around the separator.
   */
  public static EnvFile parseLeniently(String text) throws InvalidValueException {
    return parse(text, true);
  }

  private static EnvFile parse(String text, boolean lenient) throws InvalidValueException {
    List<Line> lines = new ArrayList<>();
    Map<SyntaxWarning, Integer> syntaxWarnings = new EnumMap<>(SyntaxWarning.class);
    int number = 0;
    for (String raw : text.split("\n", -1)) {
      number++;
      String line = IGNORED_WHITESPACE.matcher(raw).replaceAll("");
      if (line.length() > MAX_LINE_LENGTH) {
        throw new InvalidValueException(
            "line " + number + " is longer than " + MAX_LINE_LENGTH + " characters");
      }
      if (!line.isEmpty() && !line.startsWith("#")) {
        int lineNumber = number;
        lines.add(
            line(
                line, number, lenient, warning -> syntaxWarnings.putIfAbsent(warning, lineNumber)));
      }
    }
    return new EnvFile(lines, syntaxWarnings);
  }

  private static Line line(
      String line, int number, boolean lenient, Consumer<SyntaxWarning> warnings)
      throws InvalidValueException {
    int equals = line.indexOf('=');
    String name = equals < 0 ? line : line.substring(0, equals);
    if (name.isEmpty()) {
      throw new InvalidValueException("line " + number + " has no variable name before '='");
    }
    if (name.contains(" ") || name.contains("\t")) {
      Matcher parts = LENIENT_SYNTAX.matcher(line);
      if (!lenient || !parts.matches()) {
        // Do not include the name in the message. If the wrong file was specified, such as a
        // private key, that would leak its content.
        throw new InvalidValueException(
            "line "
                + number
                + ": a variable name cannot contain whitespace; use the format NAME=value");
      }
      warnings.accept(
          parts.group(1) == null ? SyntaxWarning.SPACED_SEPARATOR : SyntaxWarning.EXPORT);
      return checked(
          new Line(number, parts.group(2), Optional.ofNullable(parts.group(3))), warnings);
    }
    return checked(
        new Line(
            number, name, equals < 0 ? Optional.empty() : Optional.of(line.substring(equals + 1))),
        warnings);
  }

  private static Line checked(Line line, Consumer<SyntaxWarning> warnings) {
    if (line.value().isPresent()) {
      check(line.value().get(), warnings);
    } else if (!NAME.matcher(line.name()).matches()) {
      warnings.accept(SyntaxWarning.MISSING_SEPARATOR);
    }
    return line;
  }

  private static void check(String value, Consumer<SyntaxWarning> warnings) {
    String stripped = value.strip();
    char quote = stripped.isEmpty() ? ' ' : stripped.charAt(0);
    boolean quoted = quote == '"' || quote == '\'';
    int end = quoted ? stripped.indexOf(quote, 1) : 0;
    if (quoted) {
      warnings.accept(end < 0 ? SyntaxWarning.OPEN_QUOTE : SyntaxWarning.QUOTES);
    }
    if (REFERENCE.matcher(value).find() && quote != '\'') {
      warnings.accept(SyntaxWarning.REFERENCE);
    }
    if (end >= 0 && COMMENT.matcher(stripped.substring(end)).find()) {
      warnings.accept(SyntaxWarning.COMMENT);
    }
    if (!value.equals(value.stripTrailing())) {
      warnings.accept(SyntaxWarning.TRAILING_WHITESPACE);
    }
  }

  /**
   * Decodes the content of an env file as UTF-8 and removes any byte order mark.
   *
   * @throws InvalidValueException if the content is not valid UTF-8
   */
  public static String text(Bytes content) throws InvalidValueException {
    byte[] bytes = content.toArray();
    ByteBuffer input = ByteBuffer.wrap(bytes);
    try {
      String text = StandardCharsets.UTF_8.newDecoder().decode(input).toString();
      return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      long line = 1 + IntStream.range(0, input.position()).filter(i -> bytes[i] == '\n').count();
      throw new InvalidValueException(
          "line " + line + " is not valid UTF-8; save the file with UTF-8 encoding");
    }
  }
}
