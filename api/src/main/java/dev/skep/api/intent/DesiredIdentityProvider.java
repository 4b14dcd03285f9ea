package dev.skep.api.intent;

import dev.skep.api.model.IdentityProvider;
import java.util.Map;

/** An identity provider as declared in a manifest. */
public record DesiredIdentityProvider(
    String name, Map<String, String> labels, IdentityProvider.Spec spec) implements DesiredObject {
  public DesiredIdentityProvider {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.IDENTITYPROVIDER;
  }
}
