package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.validation.rules.AddressRange;
import dev.skep.api.validation.rules.NodeExpression;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A placement constraint, for example {@code node.labels.disk == ssd}. As in Swarm, built-in keys
 * and all values are case-insensitive, and label keys are case-sensitive. A missing label is
 * treated as an empty string, and an unknown key matches no node.
 *
 * @param key the node attribute to compare
 * @param positive false if the test is negated
 * @param values the accepted values, or empty to test whether a label exists, even with an empty
 *     value
 */
public record Constraint(String key, boolean positive, List<String> values) {
  private static final String NODE_LABELS = "node.labels.";
  private static final String ENGINE_LABELS = "engine.labels.";

  /** The key of the constraint that represents a dedication. Expressions cannot use it. */
  private static final String DEDICATED = "node.dedicated";

  private static final Constraint NOT_DEDICATED = new Constraint(DEDICATED, false, List.of());

  public Constraint {
    values = List.copyOf(values);
  }

  /** Parses a constraint in Swarm's syntax. An invalid one matches no node. */
  public static Constraint parse(String text) {
    return from(NodeExpression.parseConstraint(text), text);
  }

  /** Parses an expression of {@code require} or {@code prefer}. An invalid one matches no node. */
  public static Constraint parseExpression(String text) {
    return from(NodeExpression.parse(text), text);
  }

  private static Constraint from(Optional<NodeExpression> parsed, String text) {
    return parsed
        .filter(it -> !it.key().equals(DEDICATED))
        .map(it -> new Constraint(it.key(), it.positive(), it.values()))
        .orElseGet(() -> new Constraint("", true, List.of(text)));
  }

  /**
   * Returns everything that a service requires of a node's own attributes: its constraints, its
   * {@code require} expressions, and finally the {@linkplain #isDedication dedication}.
   */
  public static List<Constraint> of(ServiceSpec spec) {
    return Stream.concat(swarmConstraintsOf(spec).stream(), extensionsOf(spec).stream()).toList();
  }

  /** Returns only the constraints of {@code deploy.placement}. */
  public static List<Constraint> swarmConstraintsOf(ServiceSpec spec) {
    return spec.task().placement().constraints().stream().map(Constraint::parse).toList();
  }

  /** Returns only the {@code require} expressions and the dedication. */
  static List<Constraint> extensionsOf(ServiceSpec spec) {
    TaskSpec.Placement placement = spec.task().placement();
    List<Constraint> all = new ArrayList<>();
    placement.require().forEach(text -> all.add(parseExpression(text)));
    String dedicated = placement.dedicated();
    // The proxy is exempt by name, so that its spec is the same at every feature level.
    if (!dedicated.equals(TaskSpec.Placement.ANY_DEDICATION)
        && !ProxyService.isProxy(spec.name())) {
      all.add(
          dedicated.isEmpty()
              ? NOT_DEDICATED
              : new Constraint(DEDICATED, true, List.of(dedicated)));
    }
    return List.copyOf(all);
  }

  /** Returns whether this constraint requires a node with a certain dedication, or without one. */
  public boolean isDedication() {
    return key.equals(DEDICATED);
  }

  /**
   * Returns the constraint as an expression. An invalid expression is returned as it was written.
   */
  public String text() {
    return key.isEmpty() ? values.getFirst() : new NodeExpression(key, positive, values).text();
  }

  /** Returns whether the node satisfies this constraint. */
  public boolean matches(Node node) {
    if (isDedication()) {
      return positive ? values.contains(node.dedicated()) : node.dedicated().isEmpty();
    }
    String lowerCase = key.toLowerCase(Locale.ROOT);
    if (lowerCase.equals("node.ip")) {
      return matchesAddress(node.status().address());
    }
    @Nullable String actual = actual(node, key, lowerCase);
    return actual != null
        && (values.isEmpty() ? exists(node, lowerCase) : hasValue(actual)) == positive;
  }

  private boolean matchesAddress(String address) {
    List<AddressRange> ranges =
        values.stream().flatMap(it -> AddressRange.parse(it).stream()).toList();
    return ranges.size() == values.size()
        && ranges.stream().anyMatch(range -> range.contains(address)) == positive;
  }

  private boolean hasValue(String actual) {
    for (int i = 0; i < values.size(); i++) {
      if (actual.equalsIgnoreCase(values.get(i))) {
        return true;
      }
    }
    return false;
  }

  private boolean exists(Node node, String lowerCase) {
    if (lowerCase.startsWith(NODE_LABELS)) {
      return node.meta().labels().containsKey(key.substring(NODE_LABELS.length()));
    }
    return !lowerCase.startsWith(ENGINE_LABELS)
        || node.description().engineLabels().containsKey(key.substring(ENGINE_LABELS.length()));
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
  public static @Nullable String label(Node node, String key) {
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
