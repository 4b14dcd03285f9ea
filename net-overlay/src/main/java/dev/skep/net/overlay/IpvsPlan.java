package dev.skep.net.overlay;

import dev.skep.net.netlink.Ipvs;
import dev.skep.net.netlink.Ipvs.Destination;
import dev.skep.net.netlink.Ipvs.Service;
import dev.skep.net.netlink.Ipvs.Timeouts;
import dev.skep.net.netlink.NetlinkRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Plans the changes to a load balancer's IPVS configuration. Unchanged services and destinations
 * are not touched, because recreating them would drop their connections and reset the round-robin
 * position.
 */
record IpvsPlan(IpvsState actual, Map<Integer, SequencedMap<Destination, Integer>> desired) {
  /**
   * IPVS timeouts that match the conntrack timeouts, which keep established connections for five
   * days. The IPVS default would disconnect clients after 15 minutes of inactivity.
   */
  private static final Timeouts TIMEOUTS = new Timeouts(432_000, 120, 300);

  /**
   * The actual IPVS state of a load balancer namespace.
   *
   * @param ipvs builds the netlink requests for changes
   * @param services the virtual services, each with its destinations and their weights
   */
  record IpvsState(Ipvs ipvs, Timeouts timeouts, Map<Service, Map<Destination, Integer>> services) {
    private Optional<Service> findByMark(int mark) {
      return services.keySet().stream().filter(service -> service.mark() == mark).findFirst();
    }
  }

  /**
   * Returns the requests that add or update services and destinations. They must run before the
   * firewall mark rules are installed and before any removals.
   */
  List<NetlinkRequest> additions() {
    List<NetlinkRequest> requests = new ArrayList<>();
    if (!desired.isEmpty() && !actual.timeouts().equals(TIMEOUTS)) {
      requests.add(actual.ipvs().setTimeouts(TIMEOUTS));
    }
    desired.forEach((mark, destinations) -> {
      Service service = Service.roundRobin(mark);
      Optional<Service> existing = actual.findByMark(mark);
      if (existing.isEmpty()) {
        requests.add(actual.ipvs().add(service));
      } else if (!existing.get().equals(service)) {
        requests.add(actual.ipvs().update(service));
      }
      Map<Destination, Integer> existingDestinations =
          existing.map(actual.services()::get).orElse(Map.of());
      if (!existingDestinations.equals(destinations)) {
        addDestinations(requests, service, destinations, existingDestinations);
      }
    });
    return requests;
  }

  /**
   * Adds destinations in reverse order, because the kernel inserts each one at the head of the
   * list. Weights are updated afterward, so that a destination starts draining only after its
   * replacements exist.
   */
  private void addDestinations(
      List<NetlinkRequest> requests,
      Service service,
      SequencedMap<Destination, Integer> destinations,
      Map<Destination, Integer> existingDestinations) {
    destinations
        .reversed()
        .forEach((destination, weight) -> {
          if (!existingDestinations.containsKey(destination)) {
            requests.add(actual.ipvs().add(service, destination, weight));
          }
        });
    destinations.forEach((destination, weight) -> {
      if (existingDestinations.containsKey(destination)
          && !weight.equals(existingDestinations.get(destination))) {
        requests.add(actual.ipvs().update(service, destination, weight));
      }
    });
  }

  /**
   * Returns the requests that remove obsolete services and destinations. They must run after the
   * corresponding firewall mark rules have been removed.
   */
  List<NetlinkRequest> removals() {
    List<NetlinkRequest> requests = new ArrayList<>();
    actual
        .services()
        .forEach((service, destinations) -> {
          Map<Destination, Integer> desiredDestinations = desired.get(service.mark());
          if (desiredDestinations == null) {
            requests.add(actual.ipvs().remove(service));
          } else {
            destinations.keySet().stream()
                .filter(destination -> !desiredDestinations.containsKey(destination))
                .map(destination -> actual.ipvs().remove(service, destination))
                .forEach(requests::add);
          }
        });
    return requests;
  }
}
