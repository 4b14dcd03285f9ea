package dev.skep.manifests.values;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Splits a command string into arguments in the same way as the Docker CLI. Whitespace separates
 * arguments. Single quotes preserve all characters. Inside double quotes, a backslash escapes the
 * next character. A {@code #} at the start of an argument begins a comment that runs to the end of
 * the line. No expansion is performed.
 *
 * <p>One difference from a shell matters in Compose files: a shell joins a line that ends in a
 * backslash with the next line, whereas the Docker CLI makes the line break part of an argument.
 */
public final class CommandLine {
  private enum State {
    BETWEEN,
    WORD,
    SINGLE_QUOTED,
    DOUBLE_QUOTED,
    COMMENT
  }

  /**
   * The characters that a backslash can escape inside double quotes in a shell. A shell keeps a
   * backslash that precedes any other character.
   */
  private static final String SHELL_ESCAPABLE = "$`\"\\\n";

  /** Curly quotes, which word processors and web pages substitute for ASCII quotes. */
  private static final String TYPOGRAPHIC_QUOTES = "\u201C\u201D\u201E";

  /** Operators that have a special meaning only in a shell. */
  private static final Set<String> OPERATORS =
      Set.of("&&", "||", "|", ";", "&", ">", ">>", "<", "2>&1");

  private final List<String> arguments = new ArrayList<>();
  private final StringBuilder argument = new StringBuilder();
  private State state = State.BETWEEN;
  private boolean quoted = false;

  private final boolean joinsLines;
  private final Consumer<String> warnings;

  private CommandLine(boolean joinsLines, Consumer<String> warnings) {
    this.joinsLines = joinsLines;
    this.warnings = warnings;
  }

  /**
   * Splits a command as the Docker CLI does.
   *
   * @throws InvalidValueException if a quote is not closed or an escape is incomplete
   */
  public static List<String> split(String text) throws InvalidValueException {
    return new CommandLine(false, _ -> {}).arguments(text);
  }

  /**
   * Splits a command as a shell does, joining lines that end with a backslash.
   *
   * @param warnings receives warnings about likely mistakes
   * @throws InvalidValueException if a quote is not closed or an escape is incomplete
   */
  public static List<String> splitLines(String text, Consumer<String> warnings)
      throws InvalidValueException {
    return new CommandLine(true, warnings).arguments(text);
  }

  private List<String> arguments(String text) throws InvalidValueException {
    for (int i = 0; i < text.length(); i++) {
      char character = text.charAt(i);
      boolean escapes = state != State.SINGLE_QUOTED && state != State.COMMENT;
      if (character == '\\' && escapes) {
        if (++i == text.length()) {
          throw new InvalidValueException("the command ends with an incomplete backslash escape");
        }
        acceptEscaped(text.charAt(i));
      } else {
        accept(character);
      }
    }
    if (state == State.COMMENT && text.strip().indexOf('\n') < 0) {
      warnings.accept(
          "the text after '#' is treated as a comment; quote it if it is part of the command");
    }
    return finish();
  }

  private void acceptEscaped(char character) {
    if (character == '\n' && joinsLines) {
      return;
    }
    if (state == State.BETWEEN && character == ' ') {
      warnings.accept(
          "'\\' before a space makes the space part of the argument; in a folded block ('>'), do"
              + " not end lines with '\\'");
    } else if (state == State.DOUBLE_QUOTED && SHELL_ESCAPABLE.indexOf(character) < 0) {
      warnings.accept(
          "'\\' before '"
              + character
              + "' is removed inside double quotes, as in Docker; use two backslashes to keep it");
    }
    quoted = true;
    acceptLiteral(character);
  }

  private void acceptLiteral(char character) {
    argument.append(character);
    if (state == State.BETWEEN) {
      state = State.WORD;
    }
  }

  private void accept(char character) {
    switch (state) {
      case COMMENT -> {
        if (character == '\n') {
          state = State.BETWEEN;
        }
      }
      case SINGLE_QUOTED -> acceptQuoted(character, '\'');
      case DOUBLE_QUOTED -> acceptQuoted(character, '"');
      case BETWEEN, WORD -> acceptUnquoted(character);
    }
  }

  private void acceptQuoted(char character, char quote) {
    if (character == quote) {
      state = State.WORD;
    } else {
      argument.append(character);
    }
  }

  private void acceptUnquoted(char character) {
    quoted |= character == '\'' || character == '"';
    switch (character) {
      case ' ', '\t', '\r', '\n' -> endArgument();
      case '\'' -> state = State.SINGLE_QUOTED;
      case '"' -> state = State.DOUBLE_QUOTED;
      case '#' -> {
        if (state == State.BETWEEN) {
          state = State.COMMENT;
        } else {
          argument.append(character);
        }
      }
      default -> acceptLiteral(character);
    }
  }

  private void endArgument() {
    if (state == State.WORD) {
      String word = argument.toString();
      if (!quoted && OPERATORS.contains(word)) {
        warnings.accept(
            "the command does not run in a shell, so '"
                + word
                + "' is passed as an argument; wrap the command in sh -c '…'");
      }
      if (!quoted && TYPOGRAPHIC_QUOTES.indexOf(word.charAt(0)) >= 0) {
        warnings.accept("curly quotes are treated as ordinary characters; use ' or \" instead");
      }
      arguments.add(word);
      argument.setLength(0);
    }
    state = State.BETWEEN;
    quoted = false;
  }

  private List<String> finish() throws InvalidValueException {
    if (state == State.SINGLE_QUOTED || state == State.DOUBLE_QUOTED) {
      throw new InvalidValueException("the command is missing a closing quote");
    }
    endArgument();
    return arguments;
  }
}
