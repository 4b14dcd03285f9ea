package dev.skep.manifests.interpolate;

import dev.skep.api.intent.Problem;
import dev.skep.api.intent.Problem.Severity;
import dev.skep.api.intent.UnsetValue.Origin;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.values.InvalidValueException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses an env file the same way as {@code docker compose}. Each line has the form {@code
 * NAME=value}, {@code export NAME=value} or {@code NAME: value}. A name without a value takes its
 * value from the surrounding environment.
 *
 * <p>Quotes around a value are removed, and a quoted value can span multiple lines. A {@code #}
 * that follows a space inside an unquoted value starts a comment. Variables are interpolated into
 * all values except single-quoted ones.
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
          "(?:export[ \\t]+)?([\\p{L}\\p{N}_./\\[\\]-]+)[ \\t\\r]*(?:([=:])|(?=\\n)|$)");

  /** Matches the escape sequences of a double-quoted value. */
  private static final Pattern ESCAPE = Pattern.compile("\\\\([abfnrtv$\"\\\\]|0[0-3][0-7]{2})");

  /** Matches the text that is allowed after a quoted value. */
  private static final Pattern AFTER_QUOTE = Pattern.compile("[ \\t\\r]*(?:#[^\\n]*)?(?:\\n|$)");

  private final String text;
  private final Environment environment;
  private final BiConsumer<Integer, String> warnings;
  private final SequencedMap<String, String> variables = new LinkedHashMap<>();
  private final Map<String, Origin> incomplete = new HashMap<>();
  private long characters = 0;
  private int offset = 0;
  private int line = 1;

  private DotEnv(String text, Environment environment, BiConsumer<Integer, String> warnings) {
    this.text = text.startsWith("\uFEFF") ? text.substring(1) : text;
    this.environment = environment;
    this.warnings = warnings;
  }

  /**
   * Parses an env file. If a variable is assigned more than once, the last value wins.
   *
   * @param text the file content
   * @param environment the variables that values can refer to, which take precedence over those
   *     defined earlier in the file
   * @param warnings receives warnings, each of which includes the line number
   * @throws InvalidValueException if a line is invalid; the message includes the line number but
   *     never a value
   */
  public static SequencedMap<String, String> parse(
      String text, Environment environment, Consumer<String> warnings)
      throws InvalidValueException {
    return read(text, environment, warnings).variables;
  }

  /**
   * Like {@link #parse(String, Environment, Consumer)}, for a container's environment.
   *
   * @param onIncomplete receives each entry that lacks the content of an unset variable
   */
  public static SequencedMap<String, String> parse(
      String text,
      Environment environment,
      Consumer<String> warnings,
      BiConsumer<String, Origin> onIncomplete)
      throws InvalidValueException {
    DotEnv file = read(text, environment, warnings);
    file.incomplete.forEach(onIncomplete);
    return file.variables;
  }

  /**
   * Like {@link #parse(String, Environment, Consumer)}, for the variables of interpolation. The
   * result includes the {@linkplain Environment#incompleteMark marks} of incomplete values.
   */
  public static Map<String, String> parseVariables(
      String text, Environment environment, Consumer<String> warnings)
      throws InvalidValueException {
    return read(text, environment, warnings).withMarks();
  }

  private static DotEnv read(String text, Environment environment, Consumer<String> warnings)
      throws InvalidValueException {
    DotEnv file =
        new DotEnv(
            text, environment, (line, warning) -> warnings.accept("line " + line + ": " + warning));
    try {
      file.parseStatements();
      return file;
    } catch (InvalidValueException e) {
      throw new InvalidValueException("line " + file.line + ": " + e.problem());
    }
  }

  private Map<String, String> withMarks() {
    Map<String, String> all = new HashMap<>(variables);
    variables.forEach((name, value) -> {
      if (incomplete.get(name) == Origin.ENV_FILE) {
        all.put(Environment.incompleteMark(name), value);
      }
    });
    return all;
  }

  /**
   * Parses an env file, and reports its problems at their lines.
   *
   * @param name the file name for the problems
   * @return the variables and their marks, which are empty after an error
   */
  static Map<String, String> parse(
      String name, String text, Environment environment, Consumer<Problem> problems) {
    DotEnv file =
        new DotEnv(
            text,
            environment,
            (line, warning) ->
                problems.accept(new Problem(Severity.WARNING, name, line, 1, warning)));
    try {
      file.parseStatements();
      return file.withMarks();
    } catch (InvalidValueException e) {
      problems.accept(new Problem(Severity.ERROR, name, file.line, 1, e.problem()));
      return Map.of();
    }
  }

  private void parseStatements() throws InvalidValueException {
    while (findStatement()) {
      parseStatement();
    }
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
      throw new InvalidValueException("not a valid variable assignment; use the format NAME=value");
    }
    offset = name.end();
    if (name.group(2) == null) {
      inherit(name.group(1));
    } else {
      incomplete.remove(name.group(1));
      String value = value(name.group(1));
      characters += value.length();
      variables.put(name.group(1), value);
    }
  }

  private String value(String name) throws InvalidValueException {
    while (offset < text.length() && (text.charAt(offset) == ' ' || text.charAt(offset) == '\t')) {
      offset++;
    }
    char first = offset < text.length() ? text.charAt(offset) : '\n';
    if (first == '\'' || first == '"') {
      String quoted = quoted(first);
      return first == '"' ? interpolate(name, unescape(quoted)) : quoted;
    }
    String rest = text.substring(offset, endOfLine());
    int comment = rest.indexOf(" #");
    offset = endOfLine();
    return interpolate(name, (comment < 0 ? rest : rest.substring(0, comment)).strip());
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
              "unexpected text after the closing quote; enclose the whole value in quotes");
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
    line = startLine;
    throw new InvalidValueException("missing closing quote");
  }

  /**
   * Resolves escape sequences. An escaped dollar sign becomes {@code $$} so that interpolation
   * treats it as a literal.
   */
  private static String unescape(String text) {
    return ESCAPE
        .matcher(text)
        .replaceAll(match -> Matcher.quoteReplacement(escapedText(match.group(1))));
  }

  private static String escapedText(String sequence) {
    return switch (sequence.charAt(0)) {
      case 'a' -> "\007";
      case 'b' -> "\b";
      case 'f' -> "\f";
      case 'n' -> "\n";
      case 'r' -> "\r";
      case 't' -> "\t";
      case 'v' -> "\013";
      case '$' -> "$$";
      case '0' -> Character.toString(Integer.parseInt(sequence, 8));
      default -> sequence;
    };
  }

  private void inherit(String name) {
    environment
        .reportingIncomplete(_ -> incomplete.put(name, Origin.ENV_FILE))
        .lookup(name)
        .ifPresent(value -> variables.put(name, value));
    if (!variables.containsKey(name)) {
      incomplete.put(name, Origin.PASS_THROUGH);
    }
  }

  /** Looks up a variable for the value of another, which is incomplete if that one is. */
  private Optional<String> lookup(String name, String other) {
    Optional<String> outer =
        environment.reportingIncomplete(_ -> incomplete.put(name, Origin.ENV_FILE)).lookup(other);
    if (outer.isEmpty() && incomplete.get(other) == Origin.ENV_FILE) {
      incomplete.put(name, Origin.ENV_FILE);
    }
    return outer.or(() -> Optional.ofNullable(variables.get(other)));
  }

  /** The warning omits the unset variable, whose name is often part of a password. */
  private String interpolate(String name, String value) throws InvalidValueException {
    return Template.substitute(
        value,
        other -> lookup(name, other),
        Dialect.COMPOSE_SPEC,
        MAX_CHARACTERS - characters,
        _ -> {
          incomplete.put(name, Origin.ENV_FILE);
          warnings.accept(
              line,
              ("the value of %s refers to a variable that is not set, which becomes an empty"
                      + " string. For a literal dollar sign, use $$ or single quotes")
                  .formatted(name));
        });
  }
}
