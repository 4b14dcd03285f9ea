package dev.skep.manifests.interpolate;

import java.util.Optional;

/**
 * A braced expression that only the Compose Specification supports: one that uses the {@code +} or
 * {@code :+} operator, or whose argument contains variables.
 *
 * @param name the variable name
 * @param operator the operator, including its colon if it has one
 * @param argument the uninterpolated text after the operator
 * @param end the index after the closing brace
 */
record NestedExpression(String name, String operator, String argument, int end) {
  private static final String OPERATORS = "-?+";

  /**
   * Parses the expression at the given index.
   *
   * @param start the index after the opening brace
   * @return the expression, or empty if the text is not an expression or uses only syntax that
   *     {@code docker stack} supports
   */
  static Optional<NestedExpression> parseAt(String text, int start) {
    int endOfName = Template.endOfName(text, start);
    int operator =
        endOfName < text.length() && text.charAt(endOfName) == ':' ? endOfName + 1 : endOfName;
    if (endOfName == start
        || operator >= text.length()
        || OPERATORS.indexOf(text.charAt(operator)) < 0) {
      return Optional.empty();
    }
    int end = closingBrace(text, operator + 1);
    if (end < 0) {
      return Optional.empty();
    }
    String argument = text.substring(operator + 1, end);
    return text.charAt(operator) == '+' || argument.indexOf('$') >= 0
        ? Optional.of(
            new NestedExpression(
                text.substring(start, endOfName),
                text.substring(endOfName, operator + 1),
                argument,
                end + 1))
        : Optional.empty();
  }

  private static int closingBrace(String text, int from) {
    int open = 1;
    for (int i = from; i < text.length(); i++) {
      if (text.startsWith("${", i)) {
        open++;
      } else if (text.charAt(i) == '}' && --open == 0) {
        return i;
      }
    }
    return -1;
  }
}
