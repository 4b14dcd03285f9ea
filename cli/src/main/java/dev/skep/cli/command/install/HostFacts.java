package dev.skep.cli.command.install;

import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The state of a host, as reported by the function {@code facts} in {@code remote.sh}.
 *
 * @param login the SSH address, for messages
 * @param clockOffset how far the host's clock is ahead of this computer's
 * @param values the values of each key, in the order of the output
 */
record HostFacts(String login, Duration clockOffset, Map<String, List<String>> values) {
  /** The offset by which the daemon moves a port that Docker Swarm uses. */
  static final int SWARM_PORT_OFFSET = 10;

  private static final List<Integer> SWARM_TCP_PORTS = List.of(2377, 7946);

  /** An IPv4 address of a network interface. */
  record InterfaceAddress(String device, String ip) {}

  /** Parses lines of the form {@code KEY=VALUE}, and ignores all other lines. */
  static HostFacts parse(String login, Duration clockOffset, String output) {
    return new HostFacts(
        login,
        clockOffset,
        output
            .lines()
            .map(line -> line.split("=", 2))
            .filter(parts -> parts.length == 2)
            .collect(
                Collectors.groupingBy(
                    parts -> parts[0],
                    Collectors.mapping(parts -> parts[1], Collectors.toList()))));
  }

  /** Parses the output of {@code skep info}, which is empty if the daemon does not respond. */
  static Optional<DaemonInfo> parseDaemonInfo(String json) {
    return json.isEmpty()
        ? Optional.empty()
        : Optional.of(RecordMapper.read(JsonReader.read(json), DaemonInfo.class));
  }

  String hostname() {
    return first("hostname");
  }

  /** Returns Debian's name for the CPU architecture, such as {@code amd64}. */
  String architecture() {
    return first("architecture");
  }

  /** Returns the requirements that the host does not meet. */
  List<String> problems() {
    return all("problem");
  }

  /** Returns the formats that can be installed, {@code deb} or {@code tarball}, preferred first. */
  List<String> formats() {
    return all("format");
  }

  String socket() {
    return first("socket");
  }

  boolean hasEngine() {
    return values.containsKey("engine");
  }

  boolean isEngineStopped() {
    return values.containsKey("engine-stopped");
  }

  /** Returns whether the host has settings or data that a release could reject. */
  boolean hasPreviousFiles() {
    return values.containsKey("previous-files");
  }

  /** Returns whether the host has a node identity, even if its daemon is stopped. */
  boolean isMember() {
    return values.containsKey("member");
  }

  /** Returns the daemon's status, or empty if it is not running. */
  Optional<DaemonInfo> daemon() {
    return parseDaemonInfo(first("daemon"));
  }

  /** Returns the ID of the host's cluster, or an empty string if there is none or it is unknown. */
  String clusterId() {
    return daemon().map(DaemonInfo::clusterId).orElse("");
  }

  /** Returns the ID of the cluster for whose destruction skepd was stopped, or an empty string. */
  String destroyedCluster() {
    return first("destroyed-cluster");
  }

  /** Returns a value that changes with each boot of the host. */
  String boot() {
    return first("boot");
  }

  /** Returns whether a port, such as {@code 2377/tcp}, is in use. */
  boolean isBound(String port) {
    return all("bound").contains(port);
  }

  /**
   * Detects Docker Swarm by its gossip port, as the daemon does. Returns false for a skep node,
   * which may use that port for Raft.
   */
  boolean runsSwarm() {
    return !isMember() && isBound("7946/tcp");
  }

  /** Returns the TCP ports that a new manager would use for its API and for Raft, in that order. */
  List<Integer> managerPorts() {
    return all("manager-port").stream()
        .map(Integer::valueOf)
        .map(
            port -> runsSwarm() && SWARM_TCP_PORTS.contains(port) ? port + SWARM_PORT_OFFSET : port)
        .toList();
  }

  /** Returns the host's own address in the SSH connection, which is private behind NAT. */
  String sshAddress() {
    return first("ssh-address");
  }

  /** Returns the addresses, without those of loopback devices and container bridges. */
  List<InterfaceAddress> addresses() {
    return all("address").stream()
        .map(line -> line.split(" ", 2))
        .map(parts -> new InterfaceAddress(parts[0], parts[1]))
        .toList();
  }

  boolean hasAddress(String ip) {
    return sshAddress().equals(ip)
        || addresses().stream().anyMatch(address -> address.ip().equals(ip));
  }

  /** Returns the node certificate that the host presents, or empty if it has no valid one. */
  Optional<X509Certificate> certificate() {
    return Optional.of(first("certificate"))
        .filter(it -> !it.isEmpty())
        .flatMap(it ->
            CertificateChains.parse(
                "-----BEGIN CERTIFICATE-----\n" + it + "\n-----END CERTIFICATE-----\n"));
  }

  /** Returns the node ID in the certificate, which a stopped or locked daemon does not report. */
  Optional<String> certifiedNode() {
    return certificate()
        .flatMap(certificate -> {
          try {
            return Optional.of(NodeIdentity.of(certificate).node().toString());
          } catch (CertificateException _) {
            return Optional.empty();
          }
        });
  }

  /**
   * Returns whether the host claims to be a node, which detects mistakes. {@link HostIdentity}
   * verifies the claim. Without a node ID, the name and address must match.
   */
  boolean isHostOf(NodeView node) {
    return daemon()
        .map(DaemonInfo::nodeId)
        .filter(id -> !id.isEmpty())
        .or(this::certifiedNode)
        .map(node.id()::equals)
        .orElseGet(() -> hostname().equals(node.hostname()) && hasAddress(node.address()));
  }

  private List<String> all(String key) {
    return values.getOrDefault(key, List.of());
  }

  /** Returns the first value of a key, or an empty string. */
  String first(String key) {
    return all(key).stream().findFirst().orElse("");
  }
}
