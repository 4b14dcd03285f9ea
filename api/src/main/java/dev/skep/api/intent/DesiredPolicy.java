package dev.skep.api.intent;

import dev.skep.api.model.Policy.Enforcement;
import dev.skep.api.wire.json.Tree;
import java.util.Map;

/**
 * A policy as declared in a manifest. See {@link dev.skep.api.model.Policy} for the meaning of each
 * component.
 *
 * @param schema the JSON Schema, with source positions for error reporting
 */
public record DesiredPolicy(
    String name,
    Map<String, String> labels,
    Tree schema,
    String message,
    Enforcement enforce,
    Map<String, String> appliesTo)
    implements DesiredObject {
  public DesiredPolicy {
    labels = Map.copyOf(labels);
    appliesTo = Map.copyOf(appliesTo);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.POLICY;
  }
}
