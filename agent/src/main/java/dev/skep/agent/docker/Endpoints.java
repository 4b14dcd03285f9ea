package dev.skep.agent.docker;

import dev.skep.api.model.Network;
import dev.skep.api.session.AssignedTask;
import dev.skep.api.session.NodeNetworks.Overlay;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.HardwareAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A container's interfaces on the cluster's networks, in the order of the task: the first one is
 * {@code eth0}.
 */
record Endpoints(List<Endpoint> all) {
  /** The option of an endpoint that names its interface. */
  static final String DEVICE = "com.docker.network.endpoint.ifname";

  /**
   * An interface.
   *
   * @param network that it is on
   * @param name by which the engine knows the network
   * @param address its own
   */
  record Endpoint(Overlay network, String name, Ipv4 address) {
    /**
     * The hardware address by which other nodes reach it without asking. Engines before 25 choose
     * the same by themselves, later ones a random one.
     */
    String hardwareAddress() {
      return HardwareAddress.of(address).toString();
    }

    /** A request to connect a container that was made without it. */
    EngineRequest connection(String container) {
      return EngineRequest.post("/networks/" + name + "/connect")
          .withBody(
              new RecordBuilder()
                  .put("Container", Tree.of(container))
                  .put("EndpointConfig.IPAMConfig.IPv4Address", Tree.of(address.toString()))
                  .build());
    }

    private boolean isOfMesh() {
      return network.name().equals(Network.INGRESS);
    }
  }

  /** The interfaces of a container on none of the cluster's networks. */
  static Endpoints none() {
    return new Endpoints(List.of());
  }

  /**
   * The interfaces of a task.
   *
   * @param networks in the order of its addresses
   * @param names by which the engine knows them
   */
  static Endpoints of(AssignedTask task, List<Overlay> networks, Function<Overlay, String> names) {
    return new Endpoints(
        IntStream.range(0, networks.size())
            .mapToObj(i ->
                new Endpoint(
                    networks.get(i),
                    names.apply(networks.get(i)),
                    task.addresses().get(i).address()))
            .toList());
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** How the engine calls the network that a container is made on. */
  Optional<String> first() {
    return all.stream().map(Endpoint::name).findFirst();
  }

  /**
   * Where names are asked for: the gateway of the first network, on this very host. The one of the
   * mesh comes last, because services have no names there.
   */
  Optional<Ipv4> nameserver() {
    return all.stream()
        .filter(endpoint -> !endpoint.isOfMesh())
        .findFirst()
        .or(() -> all.stream().findFirst())
        .map(endpoint -> endpoint.network().subnets().getFirst().gateway());
  }

  /**
   * The network by which the container reaches the rest of the world; empty when none leads out.
   */
  private Optional<Endpoint> wayOut() {
    List<Endpoint> open = all.stream().filter(endpoint -> !endpoint.network().internal()).toList();
    return open.stream()
        .filter(endpoint -> !endpoint.isOfMesh())
        .findFirst()
        .or(() -> open.stream().findFirst());
  }

  /**
   * What the engine's API calls {@code EndpointsConfig}, by network.
   *
   * @param first how many of them
   */
  Mapping config(int first) {
    Map<String, Tree> config = new LinkedHashMap<>();
    for (int i = 0; i < first; i++) {
      Endpoint endpoint = all.get(i);
      config.put(
          endpoint.name(),
          new RecordBuilder()
              .put("IPAMConfig.IPv4Address", Tree.of(endpoint.address().toString()))
              .put("MacAddress", Tree.of(endpoint.hardwareAddress()))
              // Engine 28 deals the names of interfaces anew at each start.
              .put("DriverOpts", Tree.ofPairs(Map.of(DEVICE, "eth" + i)))
              // Known since API 1.48; before, the network whose name sorts first leads out.
              .put("GwPriority", Tree.of(wayOut().filter(endpoint::equals).isPresent() ? 1 : 0))
              .build());
    }
    return Tree.of(config);
  }
}
