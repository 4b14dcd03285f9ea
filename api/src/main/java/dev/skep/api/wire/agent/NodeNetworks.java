package dev.skep.api.wire.agent;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.ProxyService;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The network state that one node needs: the desired kernel configuration and the DNS names that
 * its tasks can resolve. It is derived entirely from the cluster state.
 *
 * @param revision the cluster revision that this state reflects; heartbeats report the latest
 *     applied revision
 * @param port the UDP port for VXLAN traffic between nodes (RFC 7348); the IANA and Swarm default
 *     is 4789
 * @param encryptionPort the UDP port for WireGuard traffic between nodes
 * @param members all nodes of the cluster that have an address, including this one, sorted by ID
 * @param overlays the networks that have a task on the node or that standalone containers can
 *     attach to, sorted by ID
 * @param floatingAddresses the addresses whose constraints the node meets, or that it still holds
 */
@Withers
public record NodeNetworks(
    long revision,
    int port,
    int encryptionPort,
    List<Member> members,
    List<Overlay> overlays,
    List<AssignedAddress> floatingAddresses)
    implements NodeNetworksBuilder.With {
  public NodeNetworks {
    members = List.copyOf(members);
    overlays = List.copyOf(overlays);
    floatingAddresses = List.copyOf(floatingAddresses);
  }

  /** Creates the state of a node that has no floating addresses. */
  public NodeNetworks(
      long revision, int port, int encryptionPort, List<Member> members, List<Overlay> overlays) {
    this(revision, port, encryptionPort, members, overlays, List.of());
  }

  /** Creates the state of a node that knows no members. */
  public NodeNetworks(long revision, int port, List<Overlay> overlays) {
    this(revision, port, Cluster.Spec.DEFAULT_ENCRYPTION_PORT, List.of(), overlays);
  }

  /** Returns this node's own entry, or empty if the managers do not know its address yet. */
  public Optional<Member> self() {
    return members.stream().filter(member -> member.state() == Member.State.SELF).findFirst();
  }

  /** Returns the other nodes, including those that are down. */
  public List<Member> peers() {
    return members.stream().filter(member -> member.state() != Member.State.SELF).toList();
  }

  /**
   * A node of the cluster.
   *
   * @param id the node ID
   * @param hostname the node's hostname
   * @param host the node's data path address, without a port
   * @param otherAddresses the node's other known IP addresses
   * @param raftPort the TCP port of the node's Raft endpoint, or 0 for a worker
   * @param tunnelAddress the node's address for probes and within the WireGuard tunnel. It is
   *     unique in the cluster, and is used only inside skep's own network namespaces.
   * @param publicKey the node's WireGuard public key in Base64, or empty if it has none
   * @param mtu the MTU of the node's data path in bytes, or 0 if the node has not reported one
   * @param state the relation of the node to the receiver of this entry
   */
  @Withers
  public record Member(
      Id id,
      String hostname,
      String host,
      List<String> otherAddresses,
      int raftPort,
      Ipv4 tunnelAddress,
      String publicKey,
      int mtu,
      Member.State state)
      implements NetworkStateLine, NodeNetworksMemberBuilder.With {
    /** The range of all tunnel addresses. It is reserved (RFC 1112), so no real host uses it. */
    public static final Cidr TUNNEL_RANGE = Cidr.parse("240.0.0.0/8");

    public Member {
      otherAddresses = List.copyOf(otherAddresses);
    }

    /** The state of a member. */
    public enum State {
      /** The member is the node that receives this entry. */
      SELF,
      /** The member is another node that is not down. */
      UP,
      /** The member is another node that the managers have marked as down. */
      DOWN
    }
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
   * @param encrypted whether traffic between nodes is encrypted
   * @param containers the standalone containers on all nodes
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
      List<Service> services,
      boolean encrypted,
      List<StandaloneContainer> containers)
      implements NetworkStateLine, NodeNetworksOverlayBuilder.With {
    public Overlay {
      subnets = List.copyOf(subnets);
      endpoints = List.copyOf(endpoints);
      services = List.copyOf(services);
      containers = List.copyOf(containers);
    }

    /** Returns whether this is the network of the routing mesh. */
    public boolean isIngress() {
      return name.equals(Network.INGRESS);
    }
  }

  /**
   * An overlay address that is located on another node. Its MAC address is {@code 02:42} followed
   * by the four bytes of the IP address, so no ARP lookup is needed.
   *
   * @param address the address on the overlay network
   * @param host the other node's data path address, without a port
   * @param loadBalancer whether the address belongs to that node's load balancer
   */
  public record Endpoint(Ipv4 address, String host, boolean loadBalancer)
      implements NetworkStateLine {
    /** Creates the endpoint of a container. */
    public Endpoint(Ipv4 address, String host) {
      this(address, host, false);
    }
  }

  /**
   * A standalone container on an overlay network.
   *
   * @param attachment the container's endpoint. Other nodes do not receive its other addresses.
   */
  public record StandaloneContainer(Attachment attachment) implements NetworkStateLine {}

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
   * @param routedPorts the task ports to which the proxy may connect, in ascending order; non-empty
   *     only on the ingress network
   * @param update the update whose responses the proxy counts, or null if there is none; set only
   *     on the ingress network
   * @param slots the hostnames of the service's slots, or null if they have none
   * @param stack the name of the service's stack, or empty if it has none
   * @param earlierPorts the other ports to which the proxy may connect while an update changes a
   *     route's port
   */
  @Withers
  public record Service(
      Id id,
      String name,
      List<String> aliases,
      @Nullable Ipv4 address,
      List<IngressPort> ports,
      List<Backend> tasks,
      List<Integer> routedPorts,
      @Nullable WatchedUpdate update,
      @Nullable SlotNames slots,
      String stack,
      List<ProxyConfig.TaskPort> earlierPorts)
      implements NetworkStateLine, NodeNetworksServiceBuilder.With {
    public Service {
      aliases = List.copyOf(aliases);
      ports = List.copyOf(ports);
      tasks = List.copyOf(tasks);
      routedPorts = List.copyOf(routedPorts);
      earlierPorts = Immutable.list(earlierPorts);
    }

    /** Creates a service that has no routes. */
    public Service(
        Id id,
        String name,
        List<String> aliases,
        @Nullable Ipv4 address,
        List<IngressPort> ports,
        List<Backend> tasks) {
      this(id, name, aliases, address, ports, tasks, List.of(), null, null, "", List.of());
    }

    /** Returns the ports on which a task still serves routes whose port has changed. */
    public Stream<Integer> earlierPortsOf(Backend task) {
      return earlierPorts.stream()
          .filter(it -> it.task().equals(task.id()))
          .map(ProxyConfig.TaskPort::port);
    }

    /** Returns whether this is the proxy, even if it is being removed and has released its name. */
    public boolean isProxy() {
      return name.isEmpty()
          ? tasks.stream().anyMatch(task -> task.name().startsWith(ProxyService.NAME + "."))
          : ProxyService.isProxy(name);
    }
  }

  /**
   * The hostnames of a service's slots, which exist even while a slot has no task.
   *
   * @param parts the literal parts of a hostname, between which the slot number is inserted
   * @param highestSlot the highest slot number
   * @param reverse whether a task's hostname is the reverse record of its address
   */
  public record SlotNames(List<String> parts, int highestSlot, boolean reverse) {
    public SlotNames {
      parts = List.copyOf(parts);
    }

    /** Returns the hostname of each slot. */
    public Stream<String> hostnames() {
      return IntStream.rangeClosed(1, highestSlot)
          .mapToObj(slot -> String.join(String.valueOf(slot), parts));
    }
  }

  /**
   * An update that compares the error rates of new and old tasks.
   *
   * @param rollout identifies the service's rollout
   * @param canaryPercent the share of the requests for the tasks in state {@code CANARY}
   */
  public record WatchedUpdate(long rollout, int canaryPercent) {}

  /**
   * A routing mesh port, which every node listens on, and the task port that it forwards to.
   *
   * @param preserveClientIp whether external clients reach only local tasks, without source NAT
   * @param loopbackAddresses the only addresses on which the port is open, or an empty list if it
   *     is open on all addresses
   */
  public record IngressPort(
      Protocol protocol,
      int published,
      int target,
      boolean preserveClientIp,
      List<String> loopbackAddresses) {
    public IngressPort {
      loopbackAddresses = List.copyOf(loopbackAddresses);
    }

    /** Creates a port that is open on all addresses. */
    public IngressPort(Protocol protocol, int published, int target, boolean preserveClientIp) {
      this(protocol, published, target, preserveClientIp, List.of());
    }

    /** Creates a port whose clients are balanced across the tasks on all nodes. */
    public IngressPort(Protocol protocol, int published, int target) {
      this(protocol, published, target, false);
    }
  }

  /**
   * A task that acts as a backend of a service.
   *
   * @param id the task ID
   * @param name the container name
   * @param hostname the container's hostname, or empty if none is configured
   * @param address the task's address on the network
   * @param state the backend state, which determines whether the task receives new connections
   * @param container the container's short ID, or empty if the node has not reported one yet
   * @param checkedNames the names of the task's service that its health check connects to, in
   *     lowercase. For this task, they resolve to its own address.
   * @param updated whether the task has the new spec of a {@link WatchedUpdate}
   * @param rejected whether the task is left from a release that failed before that update, so that
   *     its error rate does not count
   */
  @Withers
  public record Backend(
      Id id,
      String name,
      String hostname,
      Ipv4 address,
      Backend.State state,
      String container,
      List<String> checkedNames,
      boolean updated,
      boolean rejected)
      implements NetworkStateLine, NodeNetworksBackendBuilder.With {
    public Backend {
      checkedNames = List.copyOf(checkedNames);
    }

    /** Creates a task whose health check does not connect to its own service. */
    public Backend(
        Id id, String name, String hostname, Ipv4 address, Backend.State state, String container) {
      this(id, name, hostname, address, state, container, List.of(), false, false);
    }

    /** Returns whether the load balancers keep the connections to this task. */
    public boolean hasConnections() {
      return state == Backend.State.SERVING
          || state == Backend.State.DRAINING
          || state == Backend.State.UNREADY;
    }

    /** Returns whether the task should serve but does not. Its peers can still find it. */
    public boolean isJoining() {
      return state == Backend.State.STARTING || state == Backend.State.UNREADY;
    }

    /** The load-balancing state of a backend. */
    public enum State {
      /** The task is running and healthy. */
      SERVING,
      /** The task is a healthy canary. It receives requests only from the proxy. */
      CANARY,
      /** The task is about to stop. It finishes existing connections but receives no new ones. */
      DRAINING,
      /** The task is not healthy yet. Its own names resolve, but it is not load-balanced. */
      STARTING,
      /** The task has stopped or is on an unresponsive node. It receives no traffic. */
      UNAVAILABLE,
      /** The task has lost its readiness. It is treated as starting, but keeps its connections. */
      UNREADY
    }
  }
}
