package dev.skep.manifests.convert;

import dev.skep.api.model.Durability;
import dev.skep.api.value.Strings;
import dev.skep.manifests.tree.Fields;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** Converts a service's {@code x-skep.data}. */
final class DataConverter {
  private DataConverter() {}

  static Map<String, Durability> convert(Fields service) {
    Map<String, Durability> declared = new HashMap<>();
    service
        .within("x-skep")
        .within("data")
        .mapping()
        .stringMap()
        .forEach((path, value) ->
            declared.put(
                path.startsWith("/") ? Strings.normalizePath(path) : path,
                Durability.valueOf(value.toUpperCase(Locale.ROOT))));
    return declared;
  }
}
