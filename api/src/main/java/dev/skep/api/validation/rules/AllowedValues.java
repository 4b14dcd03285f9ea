package dev.skep.api.validation.rules;

import dev.skep.api.model.TaskSpec.Placement;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The values of one node attribute that satisfy some expressions. An empty string represents a
 * missing label.
 *
 * @param only the allowed values, or null if all values except the excluded ones are allowed
 */
record AllowedValues(@Nullable Set<String> only, Set<String> excluded) {
  static final AllowedValues ANY = new AllowedValues(null, Set.of());

  /** The key that represents a node's dedication. */
  static final String DEDICATED = "'dedicated'";

  /** Returns the values that a placement allows, by normalized key. */
  static Map<String, AllowedValues> of(Placement placement) {
    Map<String, AllowedValues> allowed = new TreeMap<>();
    NodeExpression.requiredBy(placement)
        .map(NodeExpression::normalize)
        .forEach(it -> allowed.merge(it.key(), of(it), AllowedValues::intersect));
    if (!placement.dedicated().equals(Placement.ANY_DEDICATION)) {
      allowed.put(DEDICATED, only(Set.of(placement.dedicated())));
    }
    return allowed;
  }

  /** Returns the values that a normalized expression allows. */
  static AllowedValues of(NodeExpression expression) {
    boolean existence = expression.values().isEmpty();
    Set<String> values = existence ? Set.of("") : Set.copyOf(expression.values());
    AllowedValues allowed =
        expression.positive() == existence ? new AllowedValues(null, values) : only(values);
    return switch (expression.key()) {
      // Different address ranges can overlap.
      case "node.ip" -> ANY;
      case "node.role" -> allowed.intersect(only(Set.copyOf(NodeExpression.ROLES)));
      default -> allowed;
    };
  }

  private static AllowedValues only(Set<String> values) {
    return new AllowedValues(values, Set.of());
  }

  AllowedValues intersect(AllowedValues other) {
    if (only != null) {
      Set<String> both = new HashSet<>(only);
      both.removeIf(
          it -> other.only == null ? other.excluded.contains(it) : !other.only.contains(it));
      return only(both);
    } else if (other.only != null) {
      return other.intersect(this);
    }
    Set<String> either = new HashSet<>(excluded);
    either.addAll(other.excluded);
    return new AllowedValues(null, either);
  }

  /** Returns the number of allowed values, or {@link Long#MAX_VALUE} if it is unlimited. */
  long count() {
    return only == null ? Long.MAX_VALUE : only.size();
  }
}
