package dev.skep.api.intent;

import dev.skep.api.model.Ingress;
import java.util.Map;

/** The proxy's settings as declared in a manifest. The name is always {@link Ingress#NAME}. */
public record DesiredIngress(Map<String, String> labels, Ingress.Spec spec)
    implements DesiredObject {
  public DesiredIngress {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.INGRESS;
  }

  @Override
  public String name() {
    return Ingress.NAME;
  }
}
