package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;

/**
 * Warns about ports in short syntax that are less safe in a stack than in Docker Compose. The long
 * syntax states the intent, so it produces no warning.
 */
record ShortSyntaxWarnings(Problems problems) {
  void check(Mapping service) {
    service.at("ports").items().forEach(this::checkPort);
  }

  private void checkPort(Tree port) {
    if (!(port instanceof Scalar text)) {
      return;
    }
    try {
      PortSpec spec = PortSpec.parse(text.text());
      if (spec.targets().size() == 1 && spec.published().size() > 1) {
        problems.warningOnce(
            text.position(),
            ("all %s ports of this range are published, whereas docker compose picks one for each"
                    + " container; specify a single port, which serves all replicas")
                .formatted(spec.published().size()));
      }
    } catch (InvalidValueException _) {
      // ServicePorts reports the error.
    }
  }
}
