package dev.skep.api.engine;

import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder.Expression;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The values used to expand the {@link Placeholder}s of one task. Agents and managers have the same
 * values, so a templated hostname can be published to other nodes.
 *
 * @param service the ID of the task's service
 * @param serviceName the name of the task's service
 * @param serviceLabels the labels of the task's service
 * @param node the ID of the node that runs the task
 * @param host the description of that node
 * @param task the task ID
 * @param taskName the name of the task's container
 * @param slot the task's slot number, or 0 for a task of a global service
 */
public record PlaceholderContext(
    Id service,
    String serviceName,
    Map<String, String> serviceLabels,
    Id node,
    Node.Description host,
    Id task,
    String taskName,
    long slot) {
  /** The field that expands to the slot number, or to the node ID for slot 0. */
  public static final String SLOT_FIELD = ".Task.Slot";

  /**
   * Expands a string that has the same value for every task of a slot. Returns empty if a
   * placeholder is invalid, or if its value depends on the node or on the individual task.
   *
   * @param service the ID of the service
   * @param spec the spec that provides the service's name and labels
   */
  public static Optional<String> expandForSlot(
      String text, Id service, ServiceSpec spec, int slot) {
    if (!text.contains(Placeholder.OPEN)) {
      return Optional.of(text);
    }
    boolean varies =
        Placeholder.findAll(text).stream()
            .map(Placeholder::expression)
            .anyMatch(field ->
                field.equals(SLOT_FIELD)
                    ? slot == 0
                    : field.startsWith(".Node.") || field.startsWith(".Task."));
    // The string does not refer to the node or the task, so their values are arbitrary.
    Node.Description host = Node.Description.unknown("");
    return varies
        ? Optional.empty()
        : new PlaceholderContext(
                service, spec.name(), spec.labels(), service, host, service, "", slot)
            .expand(text);
  }

  /**
   * Returns the context of a possible task of a service. The values that are known only on the node
   * are as short as real ones can be, so a rule that rejects them rejects every task.
   */
  public static PlaceholderContext example(ServiceSpec spec) {
    Id task = new Id(1, 3);
    return new PlaceholderContext(
        new Id(1, 1),
        spec.name(),
        spec.labels(),
        new Id(1, 2),
        Node.Description.unknown("n1").withOs("linux").withArchitecture("arm"),
        task,
        spec.name() + ".1." + task,
        1);
  }

  /**
   * Expands the placeholders whose values the spec itself determines: its name, its labels, and
   * literals. The others remain.
   */
  public static ContainerSpec expandConstants(ServiceSpec spec) {
    PlaceholderContext context = example(spec);
    return Placeholder.mapTemplates(
        spec.task().container(),
        text ->
            Placeholder.replaceAll(
                text,
                found -> {
                  boolean varies =
                      found.parseExpression() instanceof Expression.Field(String name)
                          && !name.equals(".Service.Name");
                  return context
                      .value(found)
                      .filter(_ -> !varies)
                      .orElse(Placeholder.OPEN + found.expression() + "}}");
                }));
  }

  /**
   * Expands the placeholders that identify a service and one of its slots, so that a task of
   * another service gets the same values. The placeholder for slot 0 depends on the node, and
   * remains.
   */
  public static ContainerSpec expandIdentity(Id service, ServiceSpec spec, int slot) {
    return Placeholder.mapTemplates(
        spec.task().container(),
        text ->
            Placeholder.replaceAll(
                text,
                found -> {
                  String original = text.substring(found.start(), found.end());
                  return found.parseExpression() instanceof Expression.Field
                      ? expandForSlot(original, service, spec, slot).orElse(original)
                      : original;
                }));
  }

  /** Returns the total number of characters that the placeholders in a string expand to. */
  public long insertedLength(String text) {
    return Placeholder.findAll(text).stream()
        .mapToLong(found -> value(found).orElse("").length())
        .sum();
  }

  /**
   * Returns the value of a placeholder, or empty if the placeholder is unsupported or refers to a
   * required label that is missing.
   */
  public Optional<String> value(Placeholder placeholder) {
    return switch (placeholder.parseExpression()) {
      case Expression.Field(String name) -> Optional.of(field(name));
      case Expression.Label(String name, boolean required) -> {
        @Nullable String label = serviceLabels.get(name);
        yield label == null && !required ? Optional.of("") : Optional.ofNullable(label);
      }
      case Expression.Literal(String text) -> Optional.of(text);
      case Expression.Unsupported _ -> Optional.empty();
    };
  }

  private String field(String name) {
    return switch (name) {
      case ".Service.ID" -> service.toString();
      case ".Service.Name" -> serviceName;
      case ".Node.ID" -> node.toString();
      case ".Node.Hostname" -> host.hostname();
      case ".Node.Platform.OS" -> host.os();
      case ".Node.Platform.Architecture" -> host.architecture();
      case ".Task.ID" -> task.toString();
      case ".Task.Name" -> taskName;
      case SLOT_FIELD -> slot == 0 ? node.toString() : String.valueOf(slot);
      default -> throw new IllegalStateException("unknown placeholder field: " + name);
    };
  }

  /** Expands all placeholders in a string. Returns empty if any placeholder cannot be expanded. */
  public Optional<String> expand(String text) {
    return Placeholder.validate(text, serviceLabels::containsKey).isPresent()
        ? Optional.empty()
        : Optional.of(Placeholder.replaceAll(text, found -> value(found).orElseThrow()));
  }
}
