package dev.skep.api.wire.agent;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The network state that one node needs: the desired kernel configuration and the DNS names that
 * its tasks can resolve. It is derived entirely from the cluster state.
 *
 * @param revision the cluster revision that this state reflects; heartbeats report the latest
 *     applied revision
 * @param port the UDP port for VXLAN traffic between nodes (RFC 7348); the IANA and Swarm default
 *     is 4789
 * @param overlays the networks that have a task on the node or that standalone containers can
 *     attach to, sorted by ID
 */
public record NodeNetworks(long revision, int port, List<Overlay> overlays) {
  public NodeNetworks {
    overlays = List.copyOf(overlays);
  }

  /**
   * One overlay network, from the perspective of one node.
   *
   * @param id the network ID
   * @param name the network name
   * @param vni the VXLAN network identifier (RFC 7348)
   * @param subnets the network's subnets, each with the gateway address that all nodes share
   * @param loadBalancer this node's load balancer address, which is the source address of its
   *     connections to tasks
   * @param internal whether external access is disabled
   * @param standaloneBlock the block from which this node's engine can assign addresses to
   *     standalone containers, or null if there is none
   * @param mtu the user-specified MTU, or 0 to derive it from the path between the nodes
   * @param endpoints the addresses located on other nodes: tasks, load balancers, and addresses
   *     reserved for standalone containers
   * @param services the services that have tasks on the network
   */
  @Withers
  public record Overlay(
      Id id,
      String name,
      int vni,
      List<Network.Subnet> subnets,
      Ipv4 loadBalancer,
      boolean internal,
      @Nullable Cidr standaloneBlock,
      int mtu,
      List<Endpoint> endpoints,
      List<Service> services)
      implements NetworkStateLine, NodeNetworksOverlayBuilder.With {
    public Overlay {
      subnets = List.copyOf(subnets);
      endpoints = List.copyOf(endpoints);
      services = List.copyOf(services);
    }
  }

  /**
   * An overlay address that is located on another node. Its MAC address is {@code 02:42} followed
   * by the four bytes of the IP address, so no ARP lookup is needed.
   *
   * @param address the address on the overlay network
   * @param host the other node's data path address, without a port
   */
  public record Endpoint(Ipv4 address, String host) implements NetworkStateLine {}

  /**
   * A service on an overlay network.
   *
   * @param id the service ID
   * @param name the DNS name, which resolves to the virtual IP address or, if there is none, to the
   *     task addresses; empty for a service that is being removed and has released its name
   * @param aliases additional DNS names on this network
   * @param address the virtual IP address, or null if the service uses DNS round-robin
   * @param ports the routing mesh ports; non-empty only on the ingress network
   * @param tasks the tasks that have an address, in slot order
   */
  @Withers
  public record Service(
      Id id,
      String name,
      List<String> aliases,
      @Nullable Ipv4 address,
      List<IngressPort> ports,
      List<Backend> tasks)
      implements NetworkStateLine, NodeNetworksServiceBuilder.With {
    public Service {
      aliases = List.copyOf(aliases);
      ports = List.copyOf(ports);
      tasks = List.copyOf(tasks);
    }
  }

  /** A routing mesh port, which every node listens on, and the task port that it forwards to. */
  public record IngressPort(Protocol protocol, int published, int target) {}

  /**
   * A task that acts as a backend of a service.
   *
   * @param id the task ID
   * @param name the container name
   * @param hostname the container's hostname, or empty if none is configured
   * @param address the task's address on the network
   * @param state the backend state, which determines whether the task receives new connections
   */
  public record Backend(Id id, String name, String hostname, Ipv4 address, State state)
      implements NetworkStateLine {
    /** The load-balancing state of a backend. */
    public enum State {
      /** The task is running and healthy. */
      SERVING,
      /** The task is about to stop. It finishes existing connections but receives no new ones. */
      DRAINING,
      /**
       * The task has not started, is unhealthy, or is on an unresponsive node. It receives no
       * traffic.
       */
      UNAVAILABLE
    }
  }
}
