package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.validation.rules.ConstraintSyntax;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A placement constraint, for example {@code node.labels.disk == ssd}. As in Swarm, built-in keys
 * and all values are case-insensitive, and label keys are case-sensitive. A missing label is
 * treated as an empty string, and an unknown key matches no node.
 *
 * @param key the node attribute to compare
 * @param equal true for {@code ==} and false for {@code !=}
 * @param value the value to compare with
 */
public record Constraint(String key, boolean equal, String value) {
  private static final String NODE_LABELS = "node.labels.";
  private static final String ENGINE_LABELS = "engine.labels.";

  /**
   * Parses a constraint expression. An invalid expression results in a constraint that matches no
   * node.
   */
  public static Constraint parse(String text) {
    return ConstraintSyntax.parse(text)
        .map(parsed -> new Constraint(parsed.key(), parsed.equal(), parsed.value()))
        .orElse(new Constraint("", true, text));
  }

  /** Returns the constraints of a service spec. */
  public static List<Constraint> of(ServiceSpec spec) {
    return spec.task().placement().constraints().stream().map(Constraint::parse).toList();
  }

  /**
   * Returns the constraint as an expression. An invalid expression is returned as it was written.
   */
  String text() {
    return key.isEmpty() ? value : key + (equal ? " == " : " != ") + value;
  }

  /** Returns whether the node satisfies this constraint. */
  public boolean matches(Node node) {
    String lowerCase = key.toLowerCase(Locale.ROOT);
    if (lowerCase.equals("node.ip")) {
      return AddressRange.parse(value)
          .map(range -> range.contains(node.status().address()) == equal)
          .orElse(false);
    }
    @Nullable String actual = actual(node, key, lowerCase);
    return actual != null && actual.equalsIgnoreCase(value) == equal;
  }

  /** Returns the node's value for a key, or null if the key is unknown. */
  private static @Nullable String actual(Node node, String key, String lowerCase) {
    Node.Description description = node.description();
    return switch (lowerCase) {
      case "node.id" -> node.id().toString();
      case "node.hostname" -> node.meta().name();
      case "node.role" -> node.role().name().toLowerCase(Locale.ROOT);
      case "node.platform.os" -> description.os();
      case "node.platform.arch" -> description.architecture();
      default -> label(node, key, lowerCase);
    };
  }

  /**
   * Returns the value of a node or engine label, given its full key. Returns an empty string if the
   * node does not have the label, and null if the key is not a label key.
   */
  static @Nullable String label(Node node, String key) {
    return label(node, key, key.toLowerCase(Locale.ROOT));
  }

  private static @Nullable String label(Node node, String key, String lowerCase) {
    if (lowerCase.startsWith(NODE_LABELS)) {
      return node.meta().labels().getOrDefault(key.substring(NODE_LABELS.length()), "");
    }
    return lowerCase.startsWith(ENGINE_LABELS)
        ? node.description().engineLabels().getOrDefault(key.substring(ENGINE_LABELS.length()), "")
        : null;
  }
}
