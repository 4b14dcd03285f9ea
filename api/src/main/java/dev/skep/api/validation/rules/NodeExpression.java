package dev.skep.api.validation.rules;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed expression of {@code require} or {@code prefer}. The forms follow Kubernetes' label
 * selectors: {@code KEY == VALUE}, {@code KEY != VALUE}, {@code KEY in (A, B)}, {@code KEY notin
 * (A, B)}, {@code KEY} and {@code !KEY}.
 *
 * @param key the node attribute or label
 * @param positive false for {@code !=}, {@code notin} and {@code !KEY}
 * @param values the values to compare with, or empty to test whether the label exists
 */
public record NodeExpression(String key, boolean positive, List<String> values) {
  /** Maximum length of an expression, which bounds the cost of matching a node. */
  public static final int MAX_LENGTH = 1024;

  private static final String KEY = "([a-zA-Z_][a-zA-Z0-9_./-]*+)";
  private static final Pattern EXISTENCE = Pattern.compile("(!?) *" + KEY);
  private static final Pattern COMPARISON = Pattern.compile(KEY + " *(==|!=)([^,]*)");
  private static final Pattern SET = Pattern.compile(KEY + " +(in|notin) *\\((.*)\\)");

  /** Excludes spaces, quotes and wildcards, so that a mistake is not read as a value. */
  private static final Pattern VALUE = Pattern.compile("[\\p{L}\\p{N}_.:/@+-]+");

  public NodeExpression {
    values = List.copyOf(values);
  }

  /** Parses an expression. Returns empty if it is malformed or too long. */
  public static Optional<NodeExpression> parse(String text) {
    if (text.length() > MAX_LENGTH) {
      return Optional.empty();
    }
    Matcher form = EXISTENCE.matcher(text.strip());
    if (form.matches()) {
      return Optional.of(new NodeExpression(form.group(2), form.group(1).isEmpty(), List.of()));
    }
    if (!form.usePattern(COMPARISON).matches() && !form.usePattern(SET).matches()) {
      return Optional.empty();
    }
    List<String> values = Arrays.stream(form.group(3).split(",", -1)).map(String::strip).toList();
    boolean positive = form.group(2).equals("==") || form.group(2).equals("in");
    return values.stream().allMatch(VALUE.asMatchPredicate())
        ? Optional.of(new NodeExpression(form.group(1), positive, values))
        : Optional.empty();
  }

  /** Parses a constraint in Swarm's syntax. Returns empty if it is invalid. */
  public static Optional<NodeExpression> parseConstraint(String text) {
    return ConstraintSyntax.parse(text)
        .map(it -> new NodeExpression(it.key(), it.equal(), List.of(it.value())));
  }

  /** Returns the expression in its shortest form. */
  public String text() {
    return switch (values.size()) {
      case 0 -> positive ? key : "!" + key;
      case 1 -> key + (positive ? " == " : " != ") + values.getFirst();
      default -> key + (positive ? " in (" : " notin (") + String.join(", ", values) + ")";
    };
  }
}
