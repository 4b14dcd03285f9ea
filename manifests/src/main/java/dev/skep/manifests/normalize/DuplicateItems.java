package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.validate.Fingerprint;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Removes the items that repeat an earlier item of a service's list, as Docker Compose does.
 * Anchors, variables, {@code extends}, and override files often produce them.
 */
public final class DuplicateItems {
  /** The lists in which a repetition has a meaning. */
  private static final Set<String> SEQUENCES =
      Set.of("command", "entrypoint", "pre_start", "post_start", "pre_stop");

  private DuplicateItems() {}

  /**
   * Returns the file without repeated items.
   *
   * @param file the merged file in long syntax
   */
  public static Mapping remove(Mapping file) {
    return file.mapValues("services", (_, service) -> service.mapValues(DuplicateItems::ofSetting));
  }

  private static Tree ofSetting(String key, Tree value) {
    if (key.equals("networks") && value instanceof Mapping networks) {
      return networks.mapValues((_, network) ->
          network instanceof Mapping settings
              ? settings.mapValue("aliases", DuplicateItems::distinct)
              : network);
    }
    return SEQUENCES.contains(key) || key.startsWith("x-") ? value : distinct(value);
  }

  /** Returns a list with the first occurrence of each item. Other values are unchanged. */
  static Tree distinct(Tree value) {
    if (value.items().size() < 2) {
      return value;
    }
    Map<String, Tree> items = new LinkedHashMap<>();
    value.items().forEach(item -> items.putIfAbsent(Fingerprint.of(item), item));
    return new Sequence(value.position(), List.copyOf(items.values()));
  }
}
