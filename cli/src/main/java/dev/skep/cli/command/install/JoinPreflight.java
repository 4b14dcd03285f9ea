package dev.skep.cli.command.install;

import dev.skep.api.model.Cluster;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ServiceView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether hosts can join a cluster, and which addresses they advertise.
 *
 * @param hosts all hosts of the command
 * @param clusterId the ID of the cluster, or empty if it does not exist yet
 * @param nodes the existing nodes
 * @param dataPathPort the cluster's UDP port for container traffic
 * @param encryptionPort the cluster's UDP port for the traffic of encrypted networks
 * @param network the interface, CIDR block or IP address to advertise, or empty for the default
 */
record JoinPreflight(
    List<HostFacts> hosts,
    String clusterId,
    List<NodeView> nodes,
    int dataPathPort,
    int encryptionPort,
    String network) {
  /** Well above the error of the measurement, which is one second plus the network delay. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(10);

  /** Returns all reasons why a host cannot join. A member of the cluster has none. */
  List<String> problems(HostFacts host, boolean manager) {
    if (host.isMember()) {
      return membershipProblem(host).stream().toList();
    }
    List<String> problems = new ArrayList<>(host.problems());
    nameProblem(host).ifPresent(problems::add);
    clockProblem(host).ifPresent(problems::add);
    problems.addAll(portProblems(host, manager));
    if (address(host).isEmpty() && nameProblem(host).isEmpty()) {
      problems.add(
          "%s; set --advertise-addr to an interface or CIDR block that connects the hosts (found: %s)"
              .formatted(
                  network.isEmpty()
                      ? "cannot choose an IPv4 address"
                      : "no single address matches '" + network + "'",
                  host.addresses().stream()
                      .map(address -> address.ip() + " on " + address.device())
                      .collect(Collectors.joining(", "))));
    }
    return problems;
  }

  private Optional<String> membershipProblem(HostFacts host) {
    String reset = "run 'sudo skep swarm leave --force' on it to delete its node identity";
    if (host.clusterId().isEmpty()) {
      return Optional.of(
          "the host has the data of a skep node, but skepd is not running or cannot read it; start"
              + " skepd, or delete the data with 'install.sh --purge'");
    } else if (!host.clusterId().equals(clusterId)) {
      return Optional.of(
          "the host belongs to another skep cluster; remove it from that cluster, or " + reset);
    } else if (nodes.stream()
        .noneMatch(node -> host.isHostOf(node) && node.hostname().equals(host.hostname()))) {
      return nodes.stream()
          .filter(node -> host.isHostOf(node) && host.hasAddress(node.address()))
          .findFirst()
          .map(node ->
              "the host is already node %s, but has another hostname; see 'skep node rename --help'"
                  .formatted(node.hostname()))
          .or(() ->
              Optional.of(
                  "the host was removed from this cluster, or is a clone of a node; " + reset));
    }
    return Optional.empty();
  }

  /** Returns a problem if the host is already a node, and its role is not the requested one. */
  Optional<String> roleProblem(HostFacts host, String role) {
    return nodes.stream()
        .filter(node -> host.isMember() && host.isHostOf(node) && !node.role().equals(role))
        .findFirst()
        .map(node ->
            "the host is already a %s of this cluster; to make it a %s, run 'skep node %s %s'"
                .formatted(
                    node.role(),
                    role,
                    role.equals("manager") ? "promote" : "demote",
                    node.hostname()));
  }

  /** Returns advice for a user who has not chosen a role, if the cluster lacks a manager. */
  Optional<String> roleHint() {
    return nodes.stream().filter(UpgradeRules::isManager).count() == 2
            && hosts.stream().anyMatch(host -> !host.isMember())
        ? Optional.of(
            "warning: the cluster has two managers, so neither can fail; to add a third instead of"
                + " a worker, use --role manager")
        : Optional.empty();
  }

  private Optional<String> nameProblem(HostFacts host) {
    String name = host.hostname();
    String rename = "rename the host with 'hostnamectl set-hostname NAME'";
    if (nodes.stream().anyMatch(node -> node.hostname().equalsIgnoreCase(name))) {
      return Optional.of(
          "the cluster already has a node named %s; remove it with 'skep node rm', or %s"
              .formatted(name, rename));
    }
    return others(host)
        .filter(other -> other.hostname().equalsIgnoreCase(name))
        .findFirst()
        .map(other ->
            "%s also has the hostname %s; list each host once, or %s"
                .formatted(other.login(), name, rename));
  }

  /** Compares the clock with the median of all clocks, including this computer's. */
  private Optional<String> clockProblem(HostFacts host) {
    List<Duration> offsets =
        Stream.concat(Stream.of(Duration.ZERO), hosts.stream().map(HostFacts::clockOffset))
            .sorted()
            .toList();
    Duration median =
        Collections.min(
            offsets.subList((offsets.size() - 1) / 2, offsets.size() / 2 + 1),
            Comparator.comparing(Duration::abs));
    Duration skew = host.clockOffset().minus(median);
    return skew.abs().compareTo(MAX_CLOCK_SKEW) <= 0
        ? Optional.empty()
        : Optional.of(
            "the clock is %d s %s %s; synchronize the clocks, as with 'timedatectl set-ntp true'"
                .formatted(
                    skew.abs().toSeconds(),
                    skew.isNegative() ? "behind" : "ahead of",
                    median.isZero() ? "this computer" : "the other hosts"));
  }

  private List<String> portProblems(HostFacts host, boolean manager) {
    boolean sharesDataPathPort = dataPathPort == Cluster.Spec.DEFAULT_DATA_PATH_PORT;
    if (host.runsSwarm()
        && (sharesDataPathPort || encryptionPort == Cluster.Spec.DEFAULT_ENCRYPTION_PORT)) {
      return List.of(
          "Docker Swarm on this host needs port %d/udp, which this cluster also uses; remove the host from the Swarm first"
              .formatted(sharesDataPathPort ? dataPathPort : encryptionPort));
    }
    Stream<String> tcp =
        manager ? host.managerPorts().stream().map(port -> port + "/tcp") : Stream.empty();
    return Stream.concat(tcp, Stream.of(dataPathPort + "/udp", encryptionPort + "/udp"))
        .filter(host::isBound)
        .map("port %s is in use; find the program with 'sudo ss -tulpn' and stop it"::formatted)
        .toList();
  }

  /** Returns a warning for each routing mesh port of the services that a new host cannot open. */
  static List<String> publishedPortWarnings(HostFacts host, List<ServiceView> services) {
    List<String> warnings = new ArrayList<>();
    for (ServiceView service : services) {
      for (PortView port : service.ports()) {
        String name = port.published() + "/" + port.protocol();
        if (!host.isMember() && port.mode().equals("ingress") && host.isBound(name)) {
          warnings.add(
              "warning: port %s of service %s is in use on %s, so the service will not be reachable through this host; find the program with 'sudo ss -tulpn' and stop it"
                  .formatted(name, service.name(), host.hostname()));
        }
      }
    }
    return warnings;
  }

  /** Returns the address that a host advertises, or empty if the user must choose one. */
  Optional<String> address(HostFacts host) {
    if (host.addresses().isEmpty() && network.isEmpty()) {
      // The host does not have the ip command.
      return Ipv4.tryParse(host.sshAddress()).map(Ipv4::toString);
    }
    // Virtual machines behind NAT can have the same address on their first interface.
    List<String> candidates =
        host.addresses().stream()
            .filter(this::isSelected)
            .map(HostFacts.InterfaceAddress::ip)
            .filter(ip -> others(host).noneMatch(other -> other.hasAddress(ip)))
            .toList();
    int closest = candidates.stream().mapToInt(this::commonPrefixWithNodes).max().orElse(0);
    List<String> best =
        candidates.stream().filter(ip -> commonPrefixWithNodes(ip) == closest).toList();
    return best.stream().filter(ip -> best.size() == 1 || ip.equals(host.sshAddress())).findFirst();
  }

  /** Returns the number of leading bytes that an address shares with that of an existing node. */
  private int commonPrefixWithNodes(String ip) {
    return nodes.stream()
        .flatMap(node -> Ipv4.tryParse(node.address()).stream())
        .mapToInt(
            node -> Integer.numberOfLeadingZeros(node.bits() ^ Ipv4.parse(ip).bits()) / Byte.SIZE)
        .max()
        .orElse(0);
  }

  private boolean isSelected(HostFacts.InterfaceAddress address) {
    return network.isEmpty()
        || network.equals(address.device())
        || network.equals(address.ip())
        || Cidr.tryParse(network)
            .filter(block -> block.contains(Ipv4.parse(address.ip())))
            .isPresent();
  }

  private Stream<HostFacts> others(HostFacts host) {
    return hosts.stream().filter(other -> !other.login().equals(host.login()));
  }
}
