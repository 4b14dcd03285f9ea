package dev.skep.server.cluster.policy;

import dev.skep.admission.policy.SchemaValidator.Mismatch;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An {@code anyOf} or {@code oneOf} keyword in a schema, used to group the errors of its branches.
 *
 * @param rule the path to the keyword in the schema
 * @param value the path to the value that the keyword applies to
 */
record SchemaAlternative(List<String> rule, List<String> value) {
  private static final Set<String> ALTERNATIVE_KEYWORDS = Set.of("anyOf", "oneOf");

  /** Keywords that are followed by a name or index and whose subschemas apply to the same value. */
  private static final Set<String> INDEXED_KEYWORDS = Set.of("allOf", "dependentSchemas");

  /** Keywords that are followed by a name or index and whose subschemas apply to child values. */
  private static final Set<String> INDEXED_CHILD_KEYWORDS =
      Set.of("properties", "patternProperties", "prefixItems");

  /** Keywords with a single subschema that applies to child values. */
  private static final Set<String> CHILD_KEYWORDS =
      Set.of(
          "items",
          "additionalItems",
          "unevaluatedItems",
          "contains",
          "additionalProperties",
          "unevaluatedProperties");

  /**
   * Returns the outermost {@code anyOf} or {@code oneOf} on the path to a rule.
   *
   * @param rule the full path to the rule; returned unchanged if it contains neither keyword
   * @param value the path to the value that violates the rule
   */
  static SchemaAlternative enclosing(List<String> rule, List<String> value) {
    int depth = 0;
    int index = 0;
    while (index < rule.size() && !ALTERNATIVE_KEYWORDS.contains(rule.get(index))) {
      String keyword = rule.get(index);
      boolean indexedChild = INDEXED_CHILD_KEYWORDS.contains(keyword);
      depth += indexedChild || CHILD_KEYWORDS.contains(keyword) ? 1 : 0;
      index += indexedChild || INDEXED_KEYWORDS.contains(keyword) ? 2 : 1;
    }
    return new SchemaAlternative(
        rule.subList(0, Math.min(index + 1, rule.size())),
        value.subList(0, Math.min(depth, value.size())));
  }

  /** Combines the mismatches of all branches into a single mismatch. */
  List<Mismatch> combine(List<Mismatch> mismatches) {
    if (mismatches.size() == 1 || !ALTERNATIVE_KEYWORDS.contains(rule.getLast())) {
      return mismatches;
    }
    String branches =
        mismatches.stream().map(this::describe).distinct().collect(Collectors.joining("; "));
    return List.of(new Mismatch(value, "must satisfy one of these alternatives: " + branches));
  }

  private String describe(Mismatch branch) {
    List<String> relativePath = branch.path().subList(value.size(), branch.path().size());
    return (String.join(".", relativePath) + " " + branch.problem()).strip();
  }
}
