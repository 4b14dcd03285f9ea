package dev.skep.net.dns;

import dev.skep.api.Id;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An immutable set of the DNS records that a node serves to its tasks. It is derived only from the
 * node's networks, and is replaced when they change.
 *
 * <p>A name is looked up on each of the client's networks, in order of network name. The first
 * network that has an address for the name provides the answer. A name can be qualified with a
 * network: {@code db.shop_default} is {@code db} on the network {@code shop_default}.
 */
public final class DnsRecords {
  private final List<Zone> zones;

  /** The DNS zones visible to each task, keyed by task IP address. */
  private final Map<Ipv4, List<Zone>> zonesByAddress;

  private DnsRecords(List<Zone> zones, Map<Ipv4, List<Zone>> zonesByAddress) {
    this.zones = zones;
    this.zonesByAddress = zonesByAddress;
  }

  /** Builds the records for the given networks. */
  public static DnsRecords of(NodeNetworks networks) {
    List<Zone> zones = new ArrayList<>();
    Map<Id, List<Zone>> taskZones = new HashMap<>();
    Map<Ipv4, List<Zone>> zonesByAddress = new HashMap<>();
    for (Overlay overlay :
        networks.overlays().stream().sorted(Comparator.comparing(Overlay::name)).toList()) {
      Zone zone = new Zone(overlay);
      zones.add(zone);
      for (NodeNetworks.Service service : overlay.services()) {
        for (Backend task : service.tasks()) {
          List<Zone> attachedZones =
              taskZones.computeIfAbsent(task.id(), none -> new ArrayList<>());
          attachedZones.add(zone);
          zonesByAddress.put(task.address(), attachedZones);
        }
      }
    }
    return new DnsRecords(List.copyOf(zones), Map.copyOf(zonesByAddress));
  }

  /**
   * Resolves a question.
   *
   * @param client the source address of the query, which determines the networks that are visible
   */
  public DnsAnswer resolve(Question question, Ipv4 client) {
    List<Zone> visibleZones = zonesOf(client);
    if (visibleZones.isEmpty()) {
      return DnsAnswer.NoRecords.REFUSED;
    }
    DnsAnswer result =
        ReverseName.parse(question.name())
            .map(name -> resolveReverse(name, question.type(), visibleZones))
            .orElseGet(() -> resolveForward(question, visibleZones));
    return result == DnsAnswer.NoRecords.FORWARD && !mayForward(client, visibleZones)
        ? DnsAnswer.NoRecords.REFUSED
        : result;
  }

  /**
   * Returns whether the client's queries may be forwarded upstream. Containers that are only on
   * internal networks are denied, because DNS queries can be used to exfiltrate data. Queries from
   * a gateway address are also denied: they come from the node's own resolver, so forwarding them
   * would cause a loop.
   */
  private static boolean mayForward(Ipv4 client, List<Zone> visibleZones) {
    return visibleZones.stream().anyMatch(Zone::hasExternalAccess)
        && visibleZones.stream().noneMatch(zone -> zone.isGateway(client));
  }

  /**
   * Returns the zones that are visible to a client. A standalone container is not a task, so its
   * zone is determined by the subnet of its address.
   */
  private List<Zone> zonesOf(Ipv4 client) {
    List<Zone> taskZones = zonesByAddress.get(client);
    Cidr address = Cidr.containing(client, Integer.SIZE);
    return taskZones != null
        ? taskZones
        : zones.stream().filter(zone -> zone.contains(address)).toList();
  }

  private static DnsAnswer resolveForward(Question question, List<Zone> visibleZones) {
    Optional<List<Ipv4>> found = addresses(question.name(), visibleZones);
    if (found.isEmpty()) {
      return DnsAnswer.NoRecords.FORWARD;
    }
    boolean typeMatches =
        question.type().equals(DnsRecordType.A) || question.type().equals(DnsRecordType.ANY);
    return typeMatches && !found.get().isEmpty()
        ? new DnsAnswer.Addresses(found.get())
        : DnsAnswer.NoRecords.NO_DATA;
  }

  /**
   * Resolves a name to its addresses. Tries the full name in every zone first, then tries each dot
   * as the separator in {@code name.network}, because both parts can contain dots.
   */
  private static Optional<List<Ipv4>> addresses(String name, List<Zone> visibleZones) {
    Optional<List<Ipv4>> found = findFirstMatch(name, visibleZones);
    for (int dot = name.lastIndexOf('.');
        dot > 0 && found.isEmpty();
        dot = name.lastIndexOf('.', dot - 1)) {
      String network = name.substring(dot + 1);
      found =
          findFirstMatch(
              name.substring(0, dot),
              visibleZones.stream().filter(zone -> zone.network().equals(network)).toList());
    }
    return found;
  }

  private static Optional<List<Ipv4>> findFirstMatch(String name, List<Zone> zones) {
    Optional<List<Ipv4>> known = Optional.empty();
    for (Zone zone : zones) {
      Optional<List<Ipv4>> match = zone.addresses(name);
      if (match.isPresent() && !match.get().isEmpty()) {
        return match;
      }
      known = known.or(() -> match);
    }
    return known;
  }

  /**
   * Answers a reverse lookup. Queries for addresses in the cluster's subnets are never forwarded,
   * because upstream servers have no records for them.
   */
  private DnsAnswer resolveReverse(ReverseName name, DnsRecordType type, List<Zone> visibleZones) {
    Cidr block = name.block();
    if (zones.stream().noneMatch(zone -> zone.contains(block))) {
      return DnsAnswer.NoRecords.FORWARD;
    }
    if (!name.exact()) {
      return DnsAnswer.NoRecords.NXDOMAIN;
    }
    if (block.prefix() < Integer.SIZE) {
      return DnsAnswer.NoRecords.NO_DATA;
    }
    Optional<String> hostname =
        visibleZones.stream()
            .flatMap(zone -> zone.reverseLookup(block.first()).stream())
            .findFirst();
    if (hostname.isEmpty()) {
      return DnsAnswer.NoRecords.NXDOMAIN;
    }
    boolean typeMatches = type.equals(DnsRecordType.PTR) || type.equals(DnsRecordType.ANY);
    return typeMatches ? new DnsAnswer.HostName(hostname.get()) : DnsAnswer.NoRecords.NO_DATA;
  }
}
