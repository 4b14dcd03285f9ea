package dev.skep.agent.docker;

import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.InternetProtocol;
import com.github.dockerjava.api.model.Ports;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.List;

/**
 * The network mode and published host ports of a container.
 *
 * @param mode the engine's network mode: {@code bridge}, {@code host}, {@code none}, or the name of
 *     the task's first cluster network
 * @param ports the ports to publish on the host
 */
record HostNetworkConfig(String mode, List<PublishedPort> ports) {
  /**
   * Returns the network mode and published host ports for a task. Admission has already rejected
   * the combinations of networks and ports that the engine does not support.
   */
  static HostNetworkConfig of(AssignedTask task) throws RuntimeFailure.Rejected {
    String mode = mode(task);
    return new HostNetworkConfig(mode, mode.equals(Network.HOST) ? List.of() : task.hostPorts());
  }

  /**
   * Returns the network mode. As in Swarm, aliases on predefined networks are ignored, because they
   * have no effect there.
   */
  private static String mode(AssignedTask task) throws RuntimeFailure.Rejected {
    if (!task.addresses().isEmpty()) {
      return task.addresses().getFirst().name();
    }
    List<NetworkAttachment> networks = task.spec().networks();
    for (NetworkAttachment network : networks) {
      if (!Network.PREDEFINED.contains(network.network())) {
        throw new RuntimeFailure.Rejected(
            "network %s: this node can only attach tasks to the bridge, host and none networks"
                .formatted(network.network()));
      }
    }
    return networks.isEmpty() ? Network.BRIDGE : networks.getFirst().network();
  }

  /** Returns the port bindings. The engine chooses the host port of an empty binding. */
  Ports portBindings() {
    Ports bindings = new Ports();
    for (PublishedPort port : ports) {
      bindings.bind(
          new ExposedPort(port.target(), InternetProtocol.parse(port.protocol().wireName())),
          new Ports.Binding(
              port.hostIp().isEmpty() ? null : port.hostIp(),
              port.published() == 0 ? null : String.valueOf(port.published())));
    }
    return bindings;
  }
}
