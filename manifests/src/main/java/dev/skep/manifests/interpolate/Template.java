package dev.skep.manifests.interpolate;

import dev.skep.manifests.input.Environment;
import dev.skep.manifests.tree.Dialect;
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
  private @Nullable InterpolationException pendingError;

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
   * @throws InterpolationException if a braced expression is malformed, a required variable is
   *     missing, or the result is too long; in strict mode, also if a dollar sign does not start a
   *     variable
   */
  static String substitute(
      String text, Environment variables, Dialect dialect, long maxLength, Consumer<String> onUnset)
      throws InterpolationException {
    return text.indexOf('$') < 0
        ? text
        : new Template(text, variables, dialect, maxLength, onUnset, 0).run();
  }

  private String run() throws InterpolationException {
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
        throw new InterpolationException("values are too long after variable interpolation");
      }
    }
    if (pendingError != null) {
      throw pendingError;
    }
    return result.toString();
  }

  private String variableOrDeferError() throws InterpolationException {
    try {
      String value = variable();
      pendingError = null;
      return value;
    } catch (InterpolationException e) {
      if (dialect.hasSpecInterpolation()) {
        throw e;
      }
      pendingError = e;
      return "";
    }
  }

  private String variable() throws InterpolationException {
    boolean braced = offset < text.length() && text.charAt(offset) == '{';
    int start = braced ? offset + 1 : offset;
    Optional<NestedExpression> nested =
        braced && dialect.hasSpecInterpolation()
            ? NestedExpression.parseAt(text, start)
            : Optional.empty();
    if (nested.isPresent()) {
      offset = nested.get().end();
      return value(nested.get());
    }
    int end = endOfExpression(start);
    if (end == start && !braced && dialect.hasSpecInterpolation()) {
      return "$"; // The Compose Specification treats this dollar sign as a literal.
    }
    if (end == start || braced && (end == text.length() || text.charAt(end) != '}')) {
      throw new InterpolationException(
          "invalid interpolation format; use '$$' for a literal dollar sign, or one of $NAME,"
              + " ${NAME}, ${NAME:-default}, ${NAME:?message}");
    }
    offset = braced ? end + 1 : end;
    return value(text.substring(start, end));
  }

  /**
   * Evaluates the syntax that {@code docker stack} does not support: alternative values and nested
   * variables.
   */
  private String value(NestedExpression nested) throws InterpolationException {
    Optional<String> value = variables.lookup(nested.name());
    boolean isSet =
        nested.operator().startsWith(":")
            ? value.isPresent() && !value.get().isEmpty()
            : value.isPresent();
    return switch (nested.operator()) {
      case "+", ":+" -> isSet ? argument(nested) : "";
      case "-", ":-" -> isSet ? value.get() : argument(nested);
      default -> {
        if (!isSet) {
          throw missing(nested.name(), argument(nested));
        }
        yield value.get();
      }
    };
  }

  private String argument(NestedExpression nested) throws InterpolationException {
    if (depth == MAX_DEPTH) {
      throw new InterpolationException(
          "variables are nested more than " + MAX_DEPTH + " levels deep");
    }
    Template inner =
        new Template(nested.argument(), variables, dialect, maxLength, onUnset, depth + 1);
    return inner.run();
  }

  /** Returns the index after the variable name and its optional operator and argument. */
  private int endOfExpression(int start) {
    int end = start;
    while (end < text.length() && isNamePart(text.charAt(end), end == start)) {
      end++;
    }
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

  static boolean isNamePart(char character, boolean first) {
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
  private String value(String expression) throws InterpolationException {
    int offset = expression.indexOf(":-");
    if (offset >= 0) {
      String fallback = expression.substring(offset + 2);
      return lookup(expression, offset).filter(value -> !value.isEmpty()).orElse(fallback);
    }
    offset = expression.indexOf('-');
    if (offset >= 0) {
      return lookup(expression, offset).orElse(expression.substring(offset + 1));
    }
    offset = expression.indexOf(":?");
    if (offset >= 0) {
      Optional<String> value = lookup(expression, offset).filter(text -> !text.isEmpty());
      return required(value, expression, offset, offset + 2);
    }
    offset = expression.indexOf('?');
    if (offset >= 0) {
      return required(lookup(expression, offset), expression, offset, offset + 1);
    }
    Optional<String> value = variables.lookup(expression);
    if (value.isEmpty()) {
      onUnset.accept(expression);
    }
    return value.orElse("");
  }

  private Optional<String> lookup(String expression, int endOfName) {
    return variables.lookup(expression.substring(0, endOfName));
  }

  private static String required(
      Optional<String> value, String expression, int endOfName, int message)
      throws InterpolationException {
    if (value.isPresent()) {
      return value.get();
    }
    throw missing(expression.substring(0, endOfName), expression.substring(message));
  }

  private static InterpolationException missing(String name, String reason) {
    return new InterpolationException(
        "variable " + name + " must be set" + (reason.isEmpty() ? "" : ": " + reason));
  }

  /** Thrown when a string cannot be interpolated. The message gives the reason. */
  static final class InterpolationException extends Exception {
    final String problem;

    InterpolationException(String problem) {
      super(problem, null, false, false);
      this.problem = problem;
    }
  }
}
