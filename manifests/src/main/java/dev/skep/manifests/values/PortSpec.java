package dev.skep.manifests.values;

import dev.skep.api.value.HostIp;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A port mapping in short syntax: {@code [[address:]published:]target[/protocol]}. Both ports can
 * be ranges.
 *
 * @param address the host address to publish on, as written, or an empty string for all addresses
 * @param published the published ports; 0 means that a port is assigned automatically
 * @param targets the container ports: either one for each published port, or a single one for all
 *     of them
 * @param protocol the protocol, in lower case
 */
public record PortSpec(String address, PortRange published, PortRange targets, String protocol) {
  private static final Set<String> PROTOCOLS = Set.of("tcp", "udp", "sctp");

  /**
   * A single port mapping.
   *
   * @param target the container port
   * @param published the published port; 0 means that a port is assigned automatically
   */
  public record Port(int target, int published) {}

  /** Returns the number of port mappings without expanding the ranges. */
  public int size() {
    return Math.max(targets.size(), published.size());
  }

  /**
   * Expands the ranges to individual mappings, sorted lexicographically by target port, so that 10
   * comes before 9.
   */
  public List<Port> ports() {
    return IntStream.range(0, size())
        .mapToObj(i ->
            new Port(
                targets.first() + (targets.size() == 1 ? 0 : i),
                published.last() == 0 ? 0 : published.first() + i))
        .sorted(Comparator.comparing(port -> port.target() + "/"))
        .toList();
  }

  /**
   * Parses a port mapping in short syntax.
   *
   * @throws InvalidValueException if the string is not a valid port mapping
   */
  public static PortSpec parse(String text) throws InvalidValueException {
    int lastColon = text.lastIndexOf(':');
    String right = text.substring(lastColon + 1);
    String left = lastColon < 0 ? "" : text.substring(0, lastColon);
    int colon = left.lastIndexOf(':');
    String address = colon < 0 ? "" : left.substring(0, colon);
    String publishedPart = left.substring(colon + 1);
    if (!address.isEmpty() && !isAddress(address)) {
      throw new InvalidValueException(
          ("'%s': '%s' is not a valid IP address; write 127.0.0.1 to accept connections only"
                  + " from the node itself, or remove the address")
              .formatted(text, address));
    }
    int slash = right.indexOf('/');
    PortRange targets = PortRange.parse(slash < 0 ? right : right.substring(0, slash), text);
    String protocol = protocol(slash < 0 ? "" : right.substring(slash + 1), text);
    PortRange published =
        publishedPart.isEmpty() ? new PortRange(0, 0) : PortRange.parse(publishedPart, text);
    boolean lengthsMatch = targets.size() == published.size() || targets.size() == 1;
    if (!lengthsMatch && published.last() != 0) {
      throw new InvalidValueException(
          ("'%s': the port ranges have different lengths; use ranges of equal length, or a single"
                  + " port after the ':'")
              .formatted(text));
    }
    return new PortSpec(address, published, targets, protocol);
  }

  /** Returns whether a string is an IP address, optionally enclosed in brackets. */
  public static boolean isAddress(String text) {
    return HostIp.parse(text).isPresent();
  }

  private static String protocol(String text, String spec) throws InvalidValueException {
    String protocol = text.isEmpty() ? "tcp" : text.toLowerCase(Locale.ROOT);
    if (!PROTOCOLS.contains(protocol)) {
      throw new InvalidValueException("'" + spec + "': the protocol must be one of tcp, udp, sctp");
    }
    return protocol;
  }
}
