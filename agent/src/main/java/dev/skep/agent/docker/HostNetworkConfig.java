package dev.skep.agent.docker;

import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.InternetProtocol;
import com.github.dockerjava.api.model.Ports;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedTask.NetworkAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The network mode and published host ports of a container.
 *
 * @param mode the engine's network mode: {@code bridge}, {@code host}, {@code none}, or the name of
 *     the task's first cluster network
 * @param ports the ports to publish on the host
 */
record HostNetworkConfig(String mode, List<PublishedPort> ports) {
  /**
   * The engine's predefined networks. As in Swarm, aliases on these networks are ignored, because
   * they have no effect there and stack files add the service name as an alias to every attachment.
   */
  private static final Set<String> PREDEFINED = Set.of("bridge", "host", "none");

  /** Returns the network mode and published host ports for a task. */
  static HostNetworkConfig of(AssignedTask task) throws RuntimeFailure.Rejected {
    String mode = mode(task);
    List<PublishedPort> ports = new ArrayList<>();
    for (PublishedPort port : task.hostPorts()) {
      switch (mode) {
        case "none" ->
            throw new RuntimeFailure.Rejected(
                "cannot publish port " + port.target() + ": the task uses the 'none' network");
        case "host" -> checkNotRemapped(port);
        default -> ports.add(port);
      }
    }
    return new HostNetworkConfig(mode, List.copyOf(ports));
  }

  private static String mode(AssignedTask task) throws RuntimeFailure.Rejected {
    List<NetworkAttachment> networks = task.spec().networks();
    if (task.addresses().isEmpty()) {
      return predefinedMode(networks);
    }
    for (NetworkAttachment network : networks) {
      if (PREDEFINED.contains(network.network())) {
        throw new RuntimeFailure.Rejected(
            "network "
                + network.network()
                + ": a predefined engine network cannot be combined with "
                + String.join(", ", task.addresses().stream().map(NetworkAddress::name).toList()));
      }
    }
    return task.addresses().getFirst().name();
  }

  private static String predefinedMode(List<NetworkAttachment> networks)
      throws RuntimeFailure.Rejected {
    for (NetworkAttachment network : networks) {
      if (!PREDEFINED.contains(network.network())) {
        throw new RuntimeFailure.Rejected(
            "network %s: this node can only attach tasks to the bridge, host and none networks"
                .formatted(network.network()));
      }
    }
    if (networks.size() > 1) {
      throw new RuntimeFailure.Rejected(
          "networks "
              + String.join(", ", networks.stream().map(NetworkAttachment::network).toList())
              + ": only one predefined engine network can be used at a time");
    }
    return networks.isEmpty() ? "bridge" : networks.getFirst().network();
  }

  /**
   * Checks that the published port equals the target port, because ports cannot be remapped on the
   * host network.
   */
  private static void checkNotRemapped(PublishedPort port) throws RuntimeFailure.Rejected {
    if (port.published() != 0 && port.published() != port.target()) {
      throw new RuntimeFailure.Rejected(
          "cannot publish port %s as %s on the host network; publish it as %s"
              .formatted(port.target(), port.published(), port.target()));
    }
  }

  /** Returns the port bindings. The engine chooses the host port of an empty binding. */
  Ports portBindings() {
    Ports bindings = new Ports();
    for (PublishedPort port : ports) {
      bindings.bind(
          new ExposedPort(port.target(), InternetProtocol.parse(port.protocol().wireName())),
          port.published() == 0 ? Ports.Binding.empty() : Ports.Binding.bindPort(port.published()));
    }
    return bindings;
  }
}
