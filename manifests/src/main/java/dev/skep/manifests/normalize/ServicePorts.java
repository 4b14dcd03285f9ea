package dev.skep.manifests.normalize;

import dev.skep.api.value.HostIp;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Normalizes published ports to long syntax. */
final class ServicePorts {
  /**
   * Maximum number of ports that one stack can publish. Without a limit, a few port ranges could
   * expand to a huge number of entries.
   */
  static final int MAX_PORTS = 10_000;

  private final Dialect dialect;
  private final Problems problems;
  private int published = 0;

  ServicePorts(Dialect dialect, Problems problems) {
    this.dialect = dialect;
    this.problems = problems;
  }

  Sequence normalize(Tree tree) {
    List<Tree> ports = new ArrayList<>();
    for (Tree item : tree.items()) {
      if (item instanceof Scalar scalar) {
        ports.addAll(fromShortForm(scalar));
      } else {
        ports.add(item instanceof Mapping port ? withHostIp(port, port.at("host_ip")) : item);
      }
    }
    if (!dialect.decodesLikeDockerCli()) {
      // Overlapping ranges expand to identical entries, which are invalid in long syntax.
      Set<String> seen = new HashSet<>();
      ports.removeIf(port -> !seen.add(JsonWriter.compact(port)));
      // A port on all addresses includes IPv6, so a second entry for [::] adds nothing.
      Set<List<String>> onAllAddresses =
          ports.stream()
              .filter(port -> !port.at("host_ip").isPresent())
              .map(ServicePorts::mapping)
              .collect(Collectors.toSet());
      ports.removeIf(port ->
          port.at("host_ip").text().equals(HostIp.ALL_IPV6)
              && onAllAddresses.contains(mapping(port)));
    }
    return new Sequence(tree.position(), ports);
  }

  private List<Mapping> fromShortForm(Scalar scalar) {
    try {
      if (dialect.decodesLikeDockerCli() && scalar.type() == Type.FLOAT) {
        throw new InvalidValueException(
            "a port must be an integer or a string, not a floating-point number");
      }
      PortSpec spec = PortSpec.parse(scalar.text());
      published += spec.size();
      if (published > MAX_PORTS) {
        throw new InvalidValueException("a stack can publish at most " + MAX_PORTS + " ports");
      }
      boolean ignoresAddress = dialect.decodesLikeDockerCli();
      if (ignoresAddress && !HostIp.canonical(spec.address()).isEmpty()) {
        problems.errorIfDeployed(
            scalar.position(),
            ("strict mode ignores host address %s, as docker stack does, so the port would be open"
                    + " to other hosts; remove the address, or omit --strict to keep a port on a"
                    + " loopback address")
                .formatted(spec.address()));
      }
      Scalar address = Scalar.text(scalar.position(), ignoresAddress ? HostIp.ALL : spec.address());
      return spec.ports().stream()
          .map(port -> longForm(scalar.position(), port, spec.protocol()))
          .map(port -> withHostIp(port, address))
          .toList();
    } catch (InvalidValueException e) {
      problems.error(scalar.position(), e.problem());
      return List.of();
    }
  }

  /**
   * Sets the address in canonical form, so that merging compares addresses instead of spellings.
   */
  private static Mapping withHostIp(Mapping port, Tree address) {
    if (!(address instanceof Scalar)) {
      return port;
    }
    String canonical = HostIp.canonical(address.text());
    return canonical.isEmpty()
        ? port.without("host_ip")
        : port.with("host_ip", Scalar.text(address.position(), canonical));
  }

  private static List<String> mapping(Tree port) {
    String protocol = port.at("protocol").text();
    return List.of(
        port.at("published").text(),
        port.at("target").text(),
        protocol.isEmpty() ? "tcp" : protocol);
  }

  private static Mapping longForm(Position at, PortSpec.Port port, String protocol) {
    Mapping mapping =
        Mapping.empty(at)
            .with("mode", Scalar.text(at, "ingress"))
            .with("target", Scalar.integer(at, port.target()))
            .with("published", Scalar.integer(at, port.published()))
            .with("protocol", Scalar.text(at, protocol));
    return port.published() == 0 ? mapping.without("published") : mapping;
  }
}
