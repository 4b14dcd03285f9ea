package dev.skep.net.overlay;

import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Routes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the address ranges that the host uses, and the problems of the host that skep cannot
 * repair.
 *
 * @param routes the host's routes
 * @param nameServers the host's DNS servers
 */
record HostStatus(NamespaceState node, List<Routes.Route> routes, List<Ipv4> nameServers) {
  static final String IP_FORWARD = "net/ipv4/ip_forward";

  /** Wider routes replace the default route, for example the two halves that VPN clients add. */
  private static final int MIN_PREFIX = 8;

  /** Returns the ranges that cluster networks must not use, widest first and without overlaps. */
  List<Cidr> usedRanges() {
    Set<Integer> ownDevices =
        node.links().stream()
            .filter(link -> link.name().startsWith(DeviceNames.PREFIX))
            .map(Link::index)
            .collect(Collectors.toSet());
    List<Cidr> ranges = new ArrayList<>();
    Stream.concat(
            routes.stream()
                .filter(route -> !ownDevices.contains(route.link()))
                .map(Routes.Route::destination),
            nameServers.stream().map(server -> Cidr.containing(server, Integer.SIZE)))
        .filter(range -> range.prefix() >= MIN_PREFIX)
        .sorted(Comparator.comparingInt(Cidr::prefix).thenComparing(Cidr::first))
        .takeWhile(_ -> ranges.size() < NodeNetworkStatus.MAX_ROUTES)
        .forEachOrdered(range -> {
          if (ranges.stream().noneMatch(range::overlaps)) {
            ranges.add(range);
          }
        });
    return ranges;
  }

  /** Returns the problems that affect the given networks. */
  List<Condition> conditions(List<Segment> segments) {
    List<Condition> conditions = new ArrayList<>();
    if (!segments.isEmpty() && "0".equals(node.sysctls().get(IP_FORWARD))) {
      conditions.add(
          new Condition(
              Condition.Type.FIREWALL_BROKEN,
              "IP forwarding is disabled, so published ports and external networks are unreachable;"
                  + " run 'sysctl -w net.ipv4.ip_forward=1' and make the setting permanent,"
                  + " or enable the Docker Engine's setting 'ip-forward'"));
    }
    List<Cidr> used = usedRanges();
    for (Segment segment : segments) {
      Cidr subnet = segment.subnet().range();
      used.stream()
          .filter(subnet::overlaps)
          .findFirst()
          .map(range ->
              ("subnet %s of network %s overlaps %s, which this host also uses; if the host must reach"
                      + " those addresses, re-create the network with another subnet")
                  .formatted(subnet, segment.overlay().name(), range))
          .ifPresent(
              message -> conditions.add(new Condition(Condition.Type.SUBNET_CONFLICT, message)));
    }
    return conditions;
  }
}
