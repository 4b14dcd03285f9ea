package dev.skep.api.validation.rules;

import dev.skep.api.model.TaskSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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

  /** The keys that are not labels. */
  public static final List<String> ATTRIBUTES =
      List.of(
          "node.id",
          "node.hostname",
          "node.ip",
          "node.role",
          "node.platform.os",
          "node.platform.arch");

  /** The prefixes of the keys that are labels. */
  public static final List<String> LABEL_PREFIXES = List.of("node.labels.", "engine.labels.");

  /** The values of {@code node.role}. */
  public static final List<String> ROLES = List.of("manager", "worker");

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

  /** Returns the valid constraints and {@code require} expressions of a placement. */
  public static Stream<NodeExpression> requiredBy(TaskSpec.Placement placement) {
    return Stream.concat(
            placement.constraints().stream().map(NodeExpression::parseConstraint),
            placement.require().stream().map(NodeExpression::parse))
        .flatMap(Optional::stream);
  }

  /** Returns the expression in lowercase, except for a label's name, which is case-sensitive. */
  public NodeExpression normalize() {
    String lowerCase = key.toLowerCase(Locale.ROOT);
    return new NodeExpression(
        LABEL_PREFIXES.stream()
            .filter(lowerCase::startsWith)
            .map(prefix -> prefix + key.substring(prefix.length()))
            .findFirst()
            .orElse(lowerCase),
        positive,
        values.stream().map(value -> value.toLowerCase(Locale.ROOT)).distinct().toList());
  }

  /** Returns whether a normalized key names a label. */
  static boolean isLabel(String key) {
    return key.length() <= MAX_LENGTH
        && key.matches(KEY)
        && LABEL_PREFIXES.stream()
            .anyMatch(prefix -> key.startsWith(prefix) && !key.equals(prefix));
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
