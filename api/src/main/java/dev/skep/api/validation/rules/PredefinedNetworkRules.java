package dev.skep.api.validation.rules;

import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import java.util.List;

/**
 * Validates how a service uses the engine's predefined networks. A container on {@code host} or
 * {@code none} cannot have another network, which includes the ingress network. {@code bridge} can
 * be combined with cluster networks and with any port.
 */
final class PredefinedNetworkRules {
  private PredefinedNetworkRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    List<String> networks =
        spec.task().networks().stream().map(NetworkAttachment::network).toList();
    networks.stream()
        .filter(name -> name.equals(Network.HOST) || name.equals(Network.NONE))
        .findFirst()
        .ifPresent(exclusive -> {
          networks.stream()
              .filter(other -> !other.equals(exclusive))
              .findFirst()
              .ifPresent(other ->
                  violations.add("task.networks", Rule.EXCLUSIVE_NETWORK, exclusive, other));
          List<PublishedPort> ports = spec.endpoint().ports();
          for (int i = 0; i < ports.size(); i++) {
            checkPort(exclusive, ports.get(i), "endpoint.ports[" + i + "]", violations);
          }
        });
  }

  private static void checkPort(
      String network, PublishedPort port, String path, Violations violations) {
    if (network.equals(Network.NONE)) {
      violations.add(path, Rule.PORT_WITHOUT_NETWORK, port.target());
    } else if (port.mode() == PublishedPort.PublishMode.INGRESS) {
      violations.add(path, Rule.ROUTING_MESH_ON_HOST_NETWORK, port.target());
    } else if (port.published() != 0 && port.published() != port.target()) {
      violations.add(path, Rule.REMAPPED_PORT_ON_HOST_NETWORK, port.target(), port.published());
    }
  }
}
