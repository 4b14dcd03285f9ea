package dev.skep.server.dockerapi.replay;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * The response schema of one route, inferred from captured responses: which fields may be present,
 * which are always present, and what types they have.
 */
final class ResponseSchema {
  /** Fields whose keys are user-defined. */
  private static final Set<String> USER_KEYED_FIELDS =
      Set.of(
          "Attributes",
          "Containers",
          "IndexConfigs",
          "Labels",
          "Networks",
          "Options",
          "Runtimes",
          "Services",
          "Sysctls");

  /**
   * Fields that skep adds to Swarm's responses, and one Swarm field that does not appear in any
   * capture.
   */
  private static final Set<String> EXTRA_FIELDS =
      Set.of("DependsOn", "Engine", "Isolation", "Templating", "WaitingOn");

  /**
   * Fields that were seen in the responses of any route, in the form {@code ContainerSpec.Groups}.
   */
  private final Set<String> knownFields;

  private final Set<String> kinds = new TreeSet<>();
  private final Map<String, ResponseSchema> fields = new TreeMap<>();
  private int objectCount;
  private int occurrences;

  /**
   * Creates an empty schema.
   *
   * @param knownFields the set of known fields, shared by all schemas
   */
  ResponseSchema(Set<String> knownFields) {
    this.knownFields = knownFields;
  }

  /**
   * Extends the schema with a response that is known to be correct.
   *
   * @param name the name of the field that contains the value
   */
  void learn(String name, Tree response) {
    occurrences++;
    kinds.add(kind(response));
    switch (response) {
      case Mapping object -> {
        objectCount++;
        object
            .fields()
            .forEach((key, value) -> {
              knownFields.add(name + "." + key);
              field(key).learn(key, value);
            });
      }
      case Sequence list -> list.items().forEach(item -> field("[]").learn(name, item));
      case Scalar _ -> {}
    }
  }

  private ResponseSchema field(String key) {
    return fields.computeIfAbsent(
        key.equals("PreviousSpec") ? "Spec" : key, _ -> new ResponseSchema(knownFields));
  }

  private static String kind(Tree value) {
    return switch (value) {
      case Mapping _ -> "object";
      case Sequence _ -> "list";
      case Scalar scalar when scalar.isNull() -> "null";
      case Scalar scalar when scalar.isText() -> "string";
      case Scalar scalar when scalar.isNumber() -> "number";
      case Scalar _ -> "boolean";
    };
  }

  /** Reports each way in which a response differs from this schema. */
  void compare(String path, Tree response, Consumer<String> differences) {
    boolean userKeyed = USER_KEYED_FIELDS.contains(nameOf(path));
    if (!kinds.contains(kind(response)) && !(userKeyed && response instanceof Mapping)) {
      differences.accept(
          path + " is " + kind(response) + ", expected " + String.join(" or ", kinds));
      return;
    }
    switch (response) {
      case Mapping object when !userKeyed -> compareFields(path, object, differences);
      case Sequence list when fields.containsKey("[]") ->
          list.items().forEach(item -> field("[]").compare(path + "[]", item, differences));
      default -> {}
    }
  }

  private static String nameOf(String path) {
    return path.substring(path.lastIndexOf('.') + 1).replace("[]", "");
  }

  private void compareFields(String path, Mapping object, Consumer<String> differences) {
    object
        .fields()
        .forEach((key, value) -> {
          if (fields.containsKey(key) || key.equals("PreviousSpec")) {
            field(key).compare(path + "." + key, value, differences);
          } else if (!EXTRA_FIELDS.contains(key)
              && !knownFields.contains(nameOf(path) + "." + key)) {
            differences.accept(path + "." + key + " is unknown");
          }
        });
    fields.entrySet().stream()
        .filter(field ->
            field.getValue().occurrences >= objectCount
                && !object.fields().containsKey(field.getKey()))
        .sorted(Comparator.comparing(Map.Entry::getKey))
        .forEach(field -> differences.accept(path + "." + field.getKey() + " is missing"));
  }
}
