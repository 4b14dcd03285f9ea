package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;

/**
 * Warns about mounts and ports in short syntax that are less safe in a stack than in Docker
 * Compose. The long syntax states the intent, so it produces no warning.
 */
record ShortSyntaxWarnings(Problems problems) {
  void check(Mapping service) {
    // The runs of a job are not expected to share anything.
    if (service.get("triggers").isEmpty()) {
      service.at("volumes").items().forEach(this::checkMount);
    }
    service.at("ports").items().forEach(this::checkPort);
  }

  private void checkMount(Tree mount) {
    if (mount instanceof Scalar path && path.text().startsWith("/") && !path.text().contains(":")) {
      problems.warningOnce(
          path.position(),
          ("the data in the anonymous volume %1$s is lost at each restart and update; use a named"
                  + " volume, or write '{type: volume, target: %1$s}' if the data is disposable")
              .formatted(path.text()));
    }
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
