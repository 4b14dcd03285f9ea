package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.session.AssignedTask;
import dev.skep.api.session.AssignedTask.NetworkAddress;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How a container is attached to the network of its host.
 *
 * @param mode the engine's network mode: {@code bridge}, {@code host}, {@code none}, or the name of
 *     the first of the cluster's networks
 * @param ports ports to open on the host
 */
record Attachment(String mode, List<PublishedPort> ports) {
  /**
   * The engine's own networks. Aliases have no meaning on them and are left out, as in swarm: stack
   * files give every attachment the service's name as one.
   */
  private static final Set<String> PREDEFINED = Set.of("bridge", "host", "none");

  /** The attachment a task asks for. */
  static Attachment of(AssignedTask task) throws RuntimeFailure.Refused {
    String mode = mode(task);
    List<PublishedPort> ports = new ArrayList<>();
    for (PublishedPort port : task.hostPorts()) {
      switch (mode) {
        case "none" ->
            throw new RuntimeFailure.Refused(
                "port " + port.target() + " cannot be published: the network is none");
        case "host" -> checkSame(port);
        default -> ports.add(port);
      }
    }
    return new Attachment(mode, List.copyOf(ports));
  }

  private static String mode(AssignedTask task) throws RuntimeFailure.Refused {
    List<NetworkAttachment> networks = task.spec().networks();
    if (task.addresses().isEmpty()) {
      return predefinedMode(networks);
    }
    for (NetworkAttachment network : networks) {
      if (PREDEFINED.contains(network.network())) {
        throw new RuntimeFailure.Refused(
            "network "
                + network.network()
                + ": it is the engine's own and cannot be used together with "
                + String.join(", ", task.addresses().stream().map(NetworkAddress::name).toList()));
      }
    }
    return task.addresses().getFirst().name();
  }

  private static String predefinedMode(List<NetworkAttachment> networks)
      throws RuntimeFailure.Refused {
    for (NetworkAttachment network : networks) {
      if (!PREDEFINED.contains(network.network())) {
        throw new RuntimeFailure.Refused(
            "network %s: this node attaches tasks only to bridge, host and none"
                .formatted(network.network()));
      }
    }
    if (networks.size() > 1) {
      throw new RuntimeFailure.Refused(
          "networks "
              + String.join(", ", networks.stream().map(NetworkAttachment::network).toList())
              + ": only one of the engine's own networks can be used at a time");
    }
    return networks.isEmpty() ? "bridge" : networks.getFirst().network();
  }

  /** On the host's network a port is open as it is, and cannot become another one. */
  private static void checkSame(PublishedPort port) throws RuntimeFailure.Refused {
    if (port.published() != 0 && port.published() != port.target()) {
      throw new RuntimeFailure.Refused(
          "port %s cannot be published as %s on the network host; publish it as %s"
              .formatted(port.target(), port.published(), port.target()));
    }
  }

  /** What the engine's API calls {@code ExposedPorts}. */
  Mapping exposedPorts() {
    return portBindings().withEach((_, _) -> Tree.ofPairs(Map.of()));
  }

  /** What the engine's API calls {@code PortBindings}. */
  Mapping portBindings() {
    Map<String, List<Tree>> byTarget = new LinkedHashMap<>();
    for (PublishedPort port : ports) {
      byTarget
          .computeIfAbsent(port.target() + "/" + port.protocol().word(), _ -> new ArrayList<>())
          .add(binding(port));
    }
    RecordBuilder bindings = new RecordBuilder();
    byTarget.forEach((target, all) -> bindings.put(target, Tree.of(all)));
    return bindings.build();
  }

  /** Without a number the engine chooses one. */
  private static Mapping binding(PublishedPort port) {
    return Tree.ofPairs(
        Map.of("HostPort", port.published() == 0 ? "" : String.valueOf(port.published())));
  }
}
