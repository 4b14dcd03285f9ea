package dev.skep.net.dns;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.agent.NodeNetworks.StandaloneContainer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines from the source address of a query which zones the client can see, and whether it can
 * resolve external names. Immutable after construction.
 *
 * <p>Only the containers on this node are indexed. A query from the address of a remote container
 * is forged, so it must not gain that container's access to other networks.
 */
final class ClientIndex {
  /**
   * A task that sends queries.
   *
   * @param stack the name of its stack, or empty if it has none
   */
  record ClientTask(Id id, String stack) {}

  private final List<Zone> zones;

  /** The zones of each container. All addresses of one container map to the same list. */
  private final Map<Ipv4, List<Zone>> zonesByAddress = new HashMap<>();

  /** The task that has each address. */
  private final Map<Ipv4, ClientTask> taskByAddress = new HashMap<>();

  /** The addresses of standalone containers that are also on one of the engine's own networks. */
  private final Set<Ipv4> onEngineNetwork = new HashSet<>();

  ClientIndex(List<Zone> zones) {
    this.zones = zones;
    Map<Id, List<Zone>> tasks = new HashMap<>();
    Map<String, List<Zone>> containers = new HashMap<>();
    for (Zone zone : zones) {
      Set<Ipv4> remote =
          zone.overlay().endpoints().stream().map(Endpoint::address).collect(Collectors.toSet());
      for (Service service : zone.overlay().services()) {
        for (Backend task : service.tasks()) {
          if (!remote.contains(task.address())) {
            zonesByAddress.put(task.address(), attach(tasks, task.id(), zone));
            taskByAddress.put(task.address(), new ClientTask(task.id(), service.stack()));
          }
        }
      }
      for (StandaloneContainer container : zone.overlay().containers()) {
        Attachment attachment = container.attachment();
        if (!remote.contains(attachment.address())) {
          addContainer(attachment, attach(containers, attachment.container(), zone));
        }
      }
    }
  }

  private static <K> List<Zone> attach(Map<K, List<Zone>> zonesByOwner, K owner, Zone zone) {
    List<Zone> attached = zonesByOwner.computeIfAbsent(owner, _ -> new ArrayList<>());
    attached.add(zone);
    return attached;
  }

  private void addContainer(Attachment container, List<Zone> attached) {
    Stream.concat(
            Stream.of(container.address()),
            // An address in a cluster subnet belongs to a container on that cluster network.
            container.otherAddresses().stream().filter(address -> zonesAround(address).isEmpty()))
        .forEach(address -> {
          boolean added = zonesByAddress.putIfAbsent(address, attached) == null;
          if (added && !container.otherAddresses().isEmpty()) {
            onEngineNetwork.add(address);
          }
        });
  }

  /**
   * Returns the zones that are visible to a client. A container that has not been reported yet sees
   * only the network whose subnet contains its address.
   */
  List<Zone> zonesOf(Ipv4 client) {
    List<Zone> attached = zonesByAddress.get(client);
    return attached != null ? attached : zonesAround(client);
  }

  /** Returns the task that has an address, or empty if the client is not a task on this node. */
  Optional<ClientTask> taskOf(Ipv4 client) {
    return Optional.ofNullable(taskByAddress.get(client));
  }

  private List<Zone> zonesAround(Ipv4 address) {
    Cidr block = Cidr.containing(address, Integer.SIZE);
    return zones.stream().filter(zone -> zone.contains(block)).toList();
  }

  /**
   * Returns whether the client's queries may be forwarded upstream. Containers that are only on
   * internal networks are denied, because DNS queries can be used to exfiltrate data. Queries from
   * a gateway address are also denied: they come from the node's own resolver, so forwarding them
   * would cause a loop.
   */
  boolean mayForward(Ipv4 client) {
    List<Zone> visible = zonesOf(client);
    return (onEngineNetwork.contains(client) || visible.stream().anyMatch(Zone::hasExternalAccess))
        && visible.stream().noneMatch(zone -> zone.isGateway(client));
  }
}
