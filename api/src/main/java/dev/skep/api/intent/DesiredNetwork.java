package dev.skep.api.intent;

import dev.skep.api.model.Network;
import java.util.Map;

/**
 * A network as declared in a manifest.
 *
 * @param name the full name, including any stack prefix
 * @param labels the network's labels
 * @param external whether the network must already exist instead of being created
 * @param spec the network spec, which is ignored for an external network
 */
public record DesiredNetwork(
    String name, Map<String, String> labels, boolean external, Network.Spec spec)
    implements DesiredObject {
  public DesiredNetwork {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.NETWORK;
  }
}
