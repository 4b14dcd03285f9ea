package dev.skep.net.dns;

import dev.skep.api.Id;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.dns.ClientIndex.ClientTask;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of the DNS records that a node serves to its containers. It is derived only from
 * the node's networks, and is replaced when they change. Queries build the indexes on demand, so a
 * replacement takes effect immediately and costs almost nothing.
 *
 * <p>A name is looked up on each of the client's networks, in order of network name. The first
 * network that has an address for the name provides the answer. A name can be qualified with a
 * network: {@code db.shop_default} is {@code db} on the network {@code shop_default}.
 *
 * <p>The names of the client's own stack hide all others, even while they have no address.
 * Otherwise, a copy of a stack could connect to the database of the original.
 */
public final class DnsRecords {
  /** The records of a node without networks. */
  public static final DnsRecords EMPTY = new DnsRecords(List.of());

  private final List<Zone> zones;
  private volatile @Nullable ClientIndex clients;

  private DnsRecords(List<Zone> zones) {
    this.zones = zones;
  }

  /** Returns the records for the given networks. The indexes of unchanged networks are reused. */
  public DnsRecords update(NodeNetworks networks) {
    Map<Id, Zone> previous = new HashMap<>();
    zones.forEach(zone -> previous.put(zone.overlay().id(), zone));
    List<Zone> updated = new ArrayList<>();
    for (Overlay overlay : networks.overlays()) {
      Zone zone = previous.get(overlay.id());
      updated.add(zone != null && zone.overlay().equals(overlay) ? zone : new Zone(overlay));
    }
    updated.sort(Comparator.comparing(zone -> zone.overlay().name()));
    return updated.equals(zones) ? this : new DnsRecords(List.copyOf(updated));
  }

  private ClientIndex clients() {
    ClientIndex current = clients;
    if (current == null) {
      current = new ClientIndex(zones);
      clients = current;
    }
    return current;
  }

  /** Returns whether an address is the gateway address of one of the networks. */
  boolean isGateway(Ipv4 address) {
    return zones.stream().anyMatch(zone -> zone.isGateway(address));
  }

  /**
   * Resolves a question.
   *
   * @param client the source address of the query, which determines the networks that are visible
   */
  public DnsAnswer resolve(Question question, Ipv4 client) {
    List<Zone> visibleZones = clients().zonesOf(client);
    if (visibleZones.isEmpty()) {
      return DnsAnswer.NoRecords.REFUSED;
    }
    DnsAnswer result =
        ReverseName.parse(question.name())
            .map(name -> resolveReverse(name, question.type(), visibleZones))
            .orElseGet(() -> resolveForward(question, visibleZones, clients().taskOf(client)));
    return result == DnsAnswer.NoRecords.FORWARD && !clients().mayForward(client)
        ? DnsAnswer.NoRecords.REFUSED
        : result;
  }

  private static DnsAnswer resolveForward(
      Question question, List<Zone> visibleZones, Optional<ClientTask> client) {
    Optional<List<Ipv4>> found = addresses(question.name(), visibleZones, client);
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
  private static Optional<List<Ipv4>> addresses(
      String name, List<Zone> visibleZones, Optional<ClientTask> client) {
    Optional<List<Ipv4>> found = findFirstMatch(name, visibleZones, client);
    for (int dot = name.lastIndexOf('.');
        dot > 0 && found.isEmpty();
        dot = name.lastIndexOf('.', dot - 1)) {
      String network = name.substring(dot + 1);
      found =
          findFirstMatch(
              name.substring(0, dot),
              visibleZones.stream().filter(zone -> zone.network().equals(network)).toList(),
              client);
    }
    return found;
  }

  private static Optional<List<Ipv4>> findFirstMatch(
      String name, List<Zone> zones, Optional<ClientTask> client) {
    return client
        .filter(task -> !task.stack().isEmpty())
        .flatMap(task -> findFirstMatch(zones, zone -> zone.addressesInStack(name, task)))
        .or(() -> findFirstMatch(zones, zone -> zone.addresses(name, client.map(ClientTask::id))));
  }

  private static Optional<List<Ipv4>> findFirstMatch(
      List<Zone> zones, Function<Zone, Optional<List<Ipv4>>> lookup) {
    Optional<List<Ipv4>> known = Optional.empty();
    for (Zone zone : zones) {
      Optional<List<Ipv4>> match = lookup.apply(zone);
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
