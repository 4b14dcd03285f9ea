package dev.skep.api.validation.rules;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A parsed placement constraint, such as {@code node.labels.disk == ssd}. The grammar is the same
 * as Swarm's.
 *
 * @param key the node attribute to compare
 * @param equal true for the {@code ==} operator, false for {@code !=}
 * @param value the value to compare the attribute with
 */
public record ConstraintSyntax(String key, boolean equal, String value) {
  private static final Pattern KEY =
      Pattern.compile("[a-z_][a-z0-9\\-_.]+", Pattern.CASE_INSENSITIVE);
  private static final Pattern VALUE =
      Pattern.compile("[a-z0-9:\\-_\\s.*()?+\\[\\]\\\\^$|/]+", Pattern.CASE_INSENSITIVE);

  /** Parses a constraint. Returns empty if it is invalid. */
  public static Optional<ConstraintSyntax> parse(String text) {
    Violations violations = new Violations();
    check(violations, "", text);
    return violations.toList().isEmpty() ? split(text) : Optional.empty();
  }

  static void check(Violations violations, String path, String text) {
    Optional<ConstraintSyntax> parts = split(text);
    if (parts.isEmpty()) {
      violations.add(path, Rule.CONSTRAINT, text);
      return;
    }
    String key = parts.get().key();
    String value = parts.get().value();
    if (!KEY.matcher(key).matches()) {
      violations.add(path, Rule.CONSTRAINT_KEY, key);
    } else if (value.isEmpty()) {
      violations.add(path, Rule.CONSTRAINT_WITHOUT_VALUE, text);
    } else if (!VALUE.matcher(value).matches()) {
      violations.add(path, Rule.CONSTRAINT_VALUE, value);
    }
  }

  private static Optional<ConstraintSyntax> split(String text) {
    boolean equal = text.contains("==");
    int operator = text.indexOf(equal ? "==" : "!=");
    return operator < 0
        ? Optional.empty()
        : Optional.of(
            new ConstraintSyntax(
                text.substring(0, operator).strip(), equal, text.substring(operator + 2).strip()));
  }
}
