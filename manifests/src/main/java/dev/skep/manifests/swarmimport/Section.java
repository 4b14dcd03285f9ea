package dev.skep.manifests.swarmimport;

import dev.skep.api.engine.Placeholder;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A top-level section of a stack file, such as {@code volumes}. A resource is declared in it when a
 * service first references the resource.
 */
final class Section {
  private final Namespace stack;
  private final Map<String, String> keys = new HashMap<>();
  private final SortedMap<String, Mapping> declared = new TreeMap<>();

  Section(Namespace stack) {
    this.stack = stack;
  }

  /**
   * Declares a resource that belongs to the stack and returns its key.
   *
   * @param name the resource's name in the cluster
   * @param settings adds the resource's other settings to the declaration
   */
  String declareOwned(String name, Consumer<JsonObjectBuilder> settings) {
    return keys.computeIfAbsent(
        name,
        _ -> {
          String key = unusedKey(name);
          JsonObjectBuilder object = new JsonObjectBuilder();
          if (!stack.scope(key).equals(name)) {
            object.put("name", Tree.of(name));
          }
          settings.accept(object);
          declared.put(key, object.build());
          return key;
        });
  }

  /** Declares an external resource and returns its key. */
  String declareExternal(String name) {
    return keys.computeIfAbsent(
        name,
        _ -> {
          String key = unusedKey(name);
          JsonObjectBuilder object = new JsonObjectBuilder().put("external", Tree.of(true));
          if (!key.equals(name)) {
            object.put("name", Tree.of(name));
          }
          declared.put(key, object.build());
          return key;
        });
  }

  /**
   * Derives an unused key from a resource name. The stack prefix is removed, as in the original
   * file, and so are template placeholders, which a key cannot contain.
   */
  private String unusedKey(String name) {
    String plain = Placeholder.replaceAll(name, "").replaceAll("^[^a-zA-Z0-9]+|[^a-zA-Z0-9]+$", "");
    String prefix = stack.scope("");
    String key = plain.startsWith(prefix) ? plain.substring(prefix.length()) : plain;
    String candidate = key;
    for (int i = 2; candidate.isEmpty() || declared.containsKey(candidate); i++) {
      candidate = key + i;
    }
    return candidate;
  }

  /** Returns the section's declarations. */
  Mapping mapping() {
    return Tree.of(declared);
  }
}
