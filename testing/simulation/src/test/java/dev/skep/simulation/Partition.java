package dev.skep.simulation;

import dev.skep.simulation.SimNetwork.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A network partition, defined as a set of links that are cut together.
 *
 * @param description the description shown in the trace
 */
record Partition(String description, List<Link> links) {
  /** Returns a partition with a random topology. */
  static Partition random(SimWorld world) {
    SimRandom random = world.faultRandom();
    Partition complete =
        switch (random.below(7)) {
          case 0, 1 -> halves(world);
          case 2 -> oneWay(world);
          case 3 -> betweenManagers(world);
          case 4 -> reachesOnlyFollowers(world);
          case 5 -> reachesOneManager(world);
          default -> randomLinks(world);
        };
    return random.withProbability(0.2) ? complete.partial(random) : complete;
  }

  /** Cuts a host off from all others for a random time between 15 seconds and the given maximum. */
  static void isolate(SimWorld world, SimHost host, long maxMillis) {
    List<Link> links = bidirectionalLinks(List.of(host), world.hosts());
    world.trace().log("! network", host.name() + " is isolated");
    world.network().cut(links);
    world
        .eventQueue()
        .schedule(
            world.faultRandom().between(15_000, maxMillis), () -> world.network().heal(links));
  }

  private Partition partial(SimRandom random) {
    return new Partition(
        description + " (partial)",
        links.stream().filter(link -> random.withProbability(0.5)).toList());
  }

  /** Splits the hosts into two groups that cannot communicate in either direction. */
  private static Partition halves(SimWorld world) {
    List<SimHost> hosts = world.faultRandom().shuffled(world.hosts());
    List<SimHost> one = hosts.subList(0, 1 + world.faultRandom().below(hosts.size() - 1));
    List<SimHost> rest = hosts.subList(one.size(), hosts.size());
    return new Partition(names(one) + " | " + names(rest), bidirectionalLinks(one, rest));
  }

  /** Drops the outgoing traffic of some hosts, while they still receive all incoming traffic. */
  private static Partition oneWay(SimWorld world) {
    List<SimHost> hosts = world.faultRandom().shuffled(world.hosts());
    List<SimHost> senders = hosts.subList(0, 1 + world.faultRandom().below(hosts.size() - 1));
    List<SimHost> rest = hosts.subList(senders.size(), hosts.size());
    return new Partition(names(senders) + " -/-> " + names(rest), from(senders, rest));
  }

  /**
   * Separates some managers from the others, while the remaining hosts can still reach all of them.
   */
  private static Partition betweenManagers(SimWorld world) {
    List<SimHost> managers = world.faultRandom().shuffled(managers(world));
    List<SimHost> one = managers.subList(0, 1 + world.faultRandom().below(managers.size()));
    List<SimHost> rest = managers.subList(one.size(), managers.size());
    List<Link> links =
        world.faultRandom().withProbability(0.5) ? bidirectionalLinks(one, rest) : from(one, rest);
    return new Partition("managers " + names(one) + " | " + names(rest), links);
  }

  /** Cuts some hosts off from the leader but not from the followers. */
  private static Partition reachesOnlyFollowers(SimWorld world) {
    Optional<SimHost> leader = world.consensus().leader().map(FaultyStore::host);
    List<SimHost> hosts = randomHosts(world);
    return leader
        .map(host ->
            new Partition(names(hosts) + " | leader", bidirectionalLinks(hosts, List.of(host))))
        .orElseGet(() -> halves(world));
  }

  /** Cuts some hosts off from all managers except one, which may or may not be the leader. */
  private static Partition reachesOneManager(SimWorld world) {
    List<SimHost> hosts = randomHosts(world);
    SimHost reached = world.faultRandom().pick(managers(world));
    List<SimHost> others = managers(world).stream().filter(host -> host != reached).toList();
    return new Partition(
        names(hosts) + " | all managers except " + reached.name(),
        bidirectionalLinks(hosts, others));
  }

  /** Cuts random one-way links between any pairs of hosts. */
  private static Partition randomLinks(SimWorld world) {
    double density = world.faultRandom().pick(List.of(0.1, 0.3, 0.6));
    List<Link> links =
        bidirectionalLinks(world.hosts(), world.hosts()).stream()
            .filter(link -> world.faultRandom().withProbability(density))
            .toList();
    return new Partition("random links", links);
  }

  private static List<SimHost> randomHosts(SimWorld world) {
    List<SimHost> hosts = world.faultRandom().shuffled(world.hosts());
    return hosts.subList(0, 1 + world.faultRandom().below(2));
  }

  private static List<SimHost> managers(SimWorld world) {
    return world.managers().stream().map(SimManager::host).toList();
  }

  private static List<Link> bidirectionalLinks(List<SimHost> one, List<SimHost> other) {
    List<Link> links = from(one, other);
    links.addAll(from(other, one));
    return links;
  }

  private static List<Link> from(List<SimHost> senders, List<SimHost> receivers) {
    List<Link> links = new ArrayList<>();
    for (SimHost from : senders) {
      for (SimHost to : receivers) {
        if (from != to) {
          links.add(new Link(from.name(), to.name()));
        }
      }
    }
    return links;
  }

  private static String names(List<SimHost> hosts) {
    return hosts.stream().map(SimHost::name).sorted().collect(Collectors.joining(" "));
  }
}
