package dev.skep.manifests.convert;

import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Preference;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;

/** Converts a service's {@code x-skep.placement}. */
record PlacementConverter(Namespace namespace, Dialect dialect) {
  /** Replaces a malformed weight or 0, so that the rules of the model reject it with the range. */
  private static final int INVALID_WEIGHT = -1;

  /** Returns the settings of {@code deploy.placement} together with those of the section. */
  Placement convert(Placement deploy, Fields section) {
    return deploy
        .withRequire(section.texts("require"))
        .withPrefer(section.items("prefer").stream().map(PlacementConverter::preference).toList())
        .withAffinity(section.items("with").stream().map(this::affinity).toList())
        .withAntiAffinity(section.items("apart").stream().map(this::affinity).toList())
        .withDedicated(section.text("dedicated"));
  }

  private static Preference preference(Tree item) {
    return new Preference(subject(item, "expression"), weight(item, Preference.DEFAULT_WEIGHT));
  }

  private Affinity affinity(Tree item) {
    return new Affinity(
        namespace.serviceName(subject(item, "service"), dialect),
        item.at("per").text(),
        weight(item, 0));
  }

  private static String subject(Tree item, String key) {
    return item instanceof Mapping longSyntax ? longSyntax.text(key) : item.text();
  }

  private static int weight(Tree item, int defaultWeight) {
    String text = item.at("weight").text();
    if (text.isEmpty()) {
      return defaultWeight;
    }
    return text.matches("[1-9][0-9]{0,8}") ? Integer.parseInt(text) : INVALID_WEIGHT;
  }
}
