package dev.skep.manifests.composespec;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.Set;
import java.util.function.BiPredicate;

/** Edits the {@code x-skep.placement} section of a service. */
final class PlacementSection {
  /** The keys that are not also valid under {@code deploy.placement}. */
  static final Set<String> KEYS = Set.of("require", "prefer", "with", "apart", "dedicated");

  private PlacementSection() {}

  /** Returns the service that an item of {@code with} or {@code apart} names. */
  static String target(Tree item) {
    return item instanceof Mapping rule ? rule.text("service") : item.text();
  }

  /**
   * Removes the items of {@code with} and {@code apart} that a predicate selects by key and item.
   */
  static Mapping withoutItems(Mapping service, BiPredicate<String, Tree> selected) {
    if (!(service.at("x-skep").at("placement") instanceof Mapping placement)) {
      return service;
    }
    Mapping kept =
        placement.mapValues((key, value) ->
            key.equals("with") || key.equals("apart")
                ? new Sequence(
                    value.position(),
                    value.items().stream().filter(item -> !selected.test(key, item)).toList())
                : value);
    return service.with("x-skep", service.mappingOrEmpty("x-skep").with("placement", kept));
  }
}
