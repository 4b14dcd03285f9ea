package dev.skep.manifests.validate;

import dev.skep.manifests.validate.ValueSchema.ListSchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;
import dev.skep.manifests.validate.ValueSchema.OneOf;
import dev.skep.manifests.validate.ValueSchema.Since;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Collects the path of every key in the Compose schema, together with the version that introduced
 * the key.
 */
final class KeyPaths {
  private final Map<String, Integer> keys = new LinkedHashMap<>();

  private KeyPaths() {}

  static Map<String, Integer> all() {
    KeyPaths paths = new KeyPaths();
    paths.walk("", ComposeSchema.FILE);
    return paths.keys;
  }

  private void walk(String path, ValueSchema schema) {
    switch (schema) {
      case ObjectSchema object ->
          object
              .keys()
              .forEach((name, key) -> {
                keys.putIfAbsent(path + name, key.since());
                walk(path + name + ".", key.value());
              });
      case MapSchema map -> walk(path + "*.", map.value());
      case ListSchema list -> walk(path, list.item());
      case OneOf oneOf -> oneOf.choices().forEach(choice -> walk(path, choice));
      case Since since -> walk(path, since.schema());
      default -> {}
    }
  }
}
