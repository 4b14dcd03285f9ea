package dev.skep.api.intent;

import dev.skep.api.model.FloatingAddress;
import java.util.Map;

/** A floating address that a manifest declares. */
public record DesiredFloatingAddress(
    String name, Map<String, String> labels, FloatingAddress.Spec spec) implements DesiredObject {
  public DesiredFloatingAddress {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.FLOATINGADDRESS;
  }
}
