package dev.skep.agent.docker;

import com.github.dockerjava.api.model.ContainerNetwork;
import dev.skep.agent.docker.EngineModel.EndpointSettings;
import dev.skep.api.model.Network;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.netlink.MacAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A container's endpoints on cluster networks, in the order specified by the task. The first
 * endpoint becomes {@code eth0}.
 *
 * @param all the endpoints on cluster networks
 * @param bridge whether the container also has an endpoint on the engine's {@code bridge} network,
 *     which comes last
 */
record Endpoints(List<Endpoint> all, boolean bridge) {
  /** The endpoint driver option that sets the interface name. */
  static final String INTERFACE_NAME_OPTION = "com.docker.network.endpoint.ifname";

  /**
   * A container's endpoint on one network.
   *
   * @param network the network that the endpoint is attached to
   * @param name the network's name in the engine
   * @param address the endpoint's IP address
   */
  record Endpoint(Overlay network, String name, Ipv4 address) {
    /**
     * Returns the MAC address, which is derived from the IP address so that other nodes need no ARP
     * lookup. Engines before version 25 derive the same address by default, while later ones pick a
     * random one.
     */
    String hardwareAddress() {
      return MacAddress.of(address).toString();
    }

    ContainerNetwork.Ipam ipam() {
      return new ContainerNetwork.Ipam().withIpv4Address(address.toString());
    }
  }

  /** Returns the endpoints of a container that is not attached to any cluster network. */
  static Endpoints none() {
    return new Endpoints(List.of(), false);
  }

  /**
   * Returns the endpoints of a task.
   *
   * @param networks the task's networks, in the same order as its addresses
   * @param names maps each network to its name in the engine
   */
  static Endpoints of(AssignedTask task, List<Overlay> networks, Function<Overlay, String> names) {
    return new Endpoints(
        IntStream.range(0, networks.size())
            .mapToObj(i ->
                new Endpoint(
                    networks.get(i),
                    names.apply(networks.get(i)),
                    task.addresses().get(i).address()))
            .toList(),
        !networks.isEmpty()
            && task.spec().networks().stream()
                .anyMatch(attachment -> attachment.network().equals(Network.BRIDGE)));
  }

  /** Returns the number of endpoints, including the one on {@code bridge}. */
  int count() {
    return all.size() + (bridge ? 1 : 0);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** Returns whether the container has cluster networks, and only internal ones. */
  boolean areAllInternal() {
    return !isEmpty() && !bridge && defaultGateway().isEmpty();
  }

  /**
   * Returns the engine's name for the first network, which is used as the container's network mode.
   */
  Optional<String> first() {
    return all.stream().map(Endpoint::name).findFirst();
  }

  /**
   * Returns the container's DNS server, which is the local gateway address of its first network.
   * The ingress network is used only as a last resort, because services have no DNS names on it.
   */
  Optional<Ipv4> nameserver() {
    return all.stream()
        .filter(endpoint -> !endpoint.network().isIngress())
        .findFirst()
        .or(() -> all.stream().findFirst())
        .map(endpoint -> endpoint.network().subnets().getFirst().gateway());
  }

  /**
   * Returns the endpoint that provides the default route, or empty if all networks are internal.
   * The rule is that of older engines, and the data plane relies on it to preserve client
   * addresses.
   */
  private Optional<Endpoint> defaultGateway() {
    return all.stream()
        .filter(endpoint -> !endpoint.network().internal())
        .min(Comparator.comparing(Endpoint::name));
  }

  /**
   * Returns the value of {@code EndpointsConfig} in the Engine API, keyed by network name.
   *
   * @param count the number of endpoints to include
   */
  Map<String, EndpointSettings> config(int count) {
    Map<String, EndpointSettings> config = new LinkedHashMap<>();
    for (int i = 0; i < Math.min(count, all.size()); i++) {
      Endpoint endpoint = all.get(i);
      EndpointSettings settings = new EndpointSettings();
      settings.withIpamConfig(endpoint.ipam()).withMacAddress(endpoint.hardwareAddress());
      // Pin the interface name, because Docker Engine 28 reassigns names on every start.
      settings.driverOptions.put(INTERFACE_NAME_OPTION, "eth" + i);
      // GwPriority requires API 1.48. Older engines use the network whose name sorts first as the
      // default gateway.
      settings.gatewayPriority = defaultGateway().filter(endpoint::equals).isPresent() ? 1 : 0;
      config.put(endpoint.name(), settings);
    }
    if (count > all.size()) {
      // Without a pinned name, this interface could take the name of another one.
      EndpointSettings settings = new EndpointSettings();
      settings.driverOptions.put(INTERFACE_NAME_OPTION, "eth" + all.size());
      config.put(Network.BRIDGE, settings);
    }
    return config;
  }
}
