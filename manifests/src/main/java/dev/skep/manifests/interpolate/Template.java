package dev.skep.manifests.interpolate;

import dev.skep.manifests.input.Environment;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.values.InvalidValueException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Interpolates the variables in a single string. */
public final class Template {
  /** Maximum nesting depth of variables inside the arguments of other variables. */
  private static final int MAX_DEPTH = 10;

  private final String text;
  private final Environment variables;
  private final Dialect dialect;
  private final long maxLength;
  private final Consumer<String> onUnset;
  private final int depth;
  private final StringBuilder result = new StringBuilder();
  private int offset = 0;
  private @Nullable InvalidValueException pendingError;

  private Template(
      String text,
      Environment variables,
      Dialect dialect,
      long maxLength,
      Consumer<String> onUnset,
      int depth) {
    this.depth = depth;
    this.text = text;
    this.variables = variables;
    this.dialect = dialect;
    this.maxLength = maxLength;
    this.onUnset = onUnset;
  }

  /**
   * Returns the string with its variables interpolated.
   *
   * @param dialect the dialect. In strict mode, an invalid expression is replaced with an empty
   *     string if a valid variable follows it in the same string.
   * @param maxLength the maximum length of the result
   * @param onUnset receives the names of variables that have neither a value nor a default
   * @throws InvalidValueException if a braced expression is malformed, a required variable is
   *     missing, or the result is too long; in strict mode, also if a dollar sign does not start a
   *     variable
   */
  static String substitute(
      String text, Environment variables, Dialect dialect, long maxLength, Consumer<String> onUnset)
      throws InvalidValueException {
    return text.indexOf('$') < 0
        ? text
        : new Template(text, variables, dialect, maxLength, onUnset, 0).run();
  }

  private String run() throws InvalidValueException {
    while (offset < text.length()) {
      char next = text.charAt(offset++);
      if (next != '$') {
        result.append(next);
      } else if (offset < text.length() && text.charAt(offset) == '$') {
        result.append('$');
        offset++;
      } else {
        result.append(variableOrDeferError());
      }
      if (result.length() > maxLength) {
        throw new InvalidValueException("values are too long after variable interpolation");
      }
    }
    if (pendingError != null) {
      throw pendingError;
    }
    return result.toString();
  }

  private String variableOrDeferError() throws InvalidValueException {
    try {
      String value = variable();
      pendingError = null;
      return value;
    } catch (InvalidValueException e) {
      if (dialect.hasSpecInterpolation()) {
        throw e;
      }
      pendingError = e;
      return "";
    }
  }

  private String variable() throws InvalidValueException {
    boolean braced = offset < text.length() && text.charAt(offset) == '{';
    int start = braced ? offset + 1 : offset;
    Optional<NestedExpression> nested =
        braced && dialect.hasSpecInterpolation()
            ? NestedExpression.parseAt(text, start)
            : Optional.empty();
    if (nested.isPresent()) {
      offset = nested.get().end();
      NestedExpression expression = nested.get();
      return evaluate(expression.name(), expression.operator(), expression.argument(), true);
    }
    int end = endOfExpression(start);
    if (end == start && !braced && dialect.hasSpecInterpolation()) {
      return "$"; // The Compose Specification treats this dollar sign as a literal.
    }
    if (end == start || braced && (end == text.length() || text.charAt(end) != '}')) {
      throw new InvalidValueException(
          "invalid interpolation format; use '$$' for a literal dollar sign, or one of $NAME,"
              + " ${NAME}, ${NAME:-default}, ${NAME:?message}");
    }
    offset = braced ? end + 1 : end;
    return value(text.substring(start, end));
  }

  /**
   * Applies an operator to a variable. With a colon, the operator treats an empty value as unset.
   *
   * @param nested whether to interpolate the variables in the argument
   */
  private String evaluate(String name, String operator, String argument, boolean nested)
      throws InvalidValueException {
    Optional<String> value =
        variables.lookup(name).filter(found -> !operator.startsWith(":") || !found.isEmpty());
    // '+' uses its argument if the variable is set. '-' and '?' use it if the variable is unset.
    boolean usesArgument = operator.endsWith("+") ? value.isPresent() : value.isEmpty();
    if (!usesArgument) {
      return value.orElse("");
    }
    String replacement = nested ? interpolateArgument(argument) : argument;
    if (operator.endsWith("?")) {
      throw new InvalidValueException(
          "variable " + name + " must be set" + (replacement.isEmpty() ? "" : ": " + replacement));
    }
    return replacement;
  }

  private String interpolateArgument(String argument) throws InvalidValueException {
    if (depth == MAX_DEPTH) {
      throw new InvalidValueException(
          "variables are nested more than " + MAX_DEPTH + " levels deep");
    }
    return new Template(argument, variables, dialect, maxLength, onUnset, depth + 1).run();
  }

  /** Returns the index after the variable name and its optional operator and argument. */
  private int endOfExpression(int start) {
    int end = endOfName(text, start);
    if (end == start) {
      return start;
    }
    int operator = end < text.length() && text.charAt(end) == ':' ? end + 1 : end;
    if (operator < text.length()
        && (text.charAt(operator) == '-' || text.charAt(operator) == '?')) {
      int brace = text.indexOf('}', operator);
      return brace < 0 ? text.length() : brace;
    }
    return end;
  }

  /** Returns the index after the variable name that starts at the given index. */
  static int endOfName(String text, int start) {
    int end = start;
    while (end < text.length() && isNamePart(text.charAt(end), end == start)) {
      end++;
    }
    return end;
  }

  private static boolean isNamePart(char character, boolean first) {
    return character >= 'a' && character <= 'z'
        || character >= 'A' && character <= 'Z'
        || character == '_'
        || !first && character >= '0' && character <= '9';
  }

  /**
   * Evaluates an expression. The Docker CLI searches the whole expression for each operator in this
   * order, so a '-' in the message of a '?' operator is treated as a default. This quirk is
   * preserved so that a file has the same meaning in Docker and skep.
   */
  private String value(String expression) throws InvalidValueException {
    for (String operator : List.of(":-", "-", ":?", "?")) {
      int index = expression.indexOf(operator);
      if (index >= 0) {
        String argument = expression.substring(index + operator.length());
        return evaluate(expression.substring(0, index), operator, argument, false);
      }
    }
    Optional<String> value = variables.lookup(expression);
    if (value.isEmpty()) {
      onUnset.accept(expression);
    }
    return value.orElse("");
  }
}
