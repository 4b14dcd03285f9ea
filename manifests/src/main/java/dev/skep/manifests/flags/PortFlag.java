package dev.skep.manifests.flags;

import dev.skep.api.model.LoopbackPorts;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Protocol;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses and applies the published port flags, whose values look like {@code 8080:80/tcp} or {@code
 * published=8080,target=80,mode=host}.
 */
final class PortFlag {
  private static final int MAX_PORT = 65_535;

  private PortFlag() {}

  static List<PublishedPort> applyEdits(List<PublishedPort> current, FlagValues flags)
      throws InvalidFlagException {
    Set<PublishedPort> ports = new LinkedHashSet<>(current);
    for (List<ParsedPort> removed : flags.values("publish-rm", PortFlag::parse)) {
      removed.forEach(port -> ports.removeIf(port::matches));
    }
    for (List<ParsedPort> added : flags.added("publish", PortFlag::parse)) {
      for (ParsedPort parsed : added) {
        for (PublishedPort port : parsed.toPublishedPorts(current, ports)) {
          // Adding a port again replaces its options, unless it adds another loopback address.
          ports.removeIf(other ->
              !other.equals(port)
                  && other.withoutOptions().equals(port.withoutOptions())
                  && !other.differsOnlyInLoopbackAddress(port));
          ports.add(port);
        }
      }
    }
    return List.copyOf(ports);
  }

  /** Parses a flag value. A port range yields several ports. */
  private static List<ParsedPort> parse(String text) throws InvalidValueException {
    if (text.contains("=")) {
      return List.of(longForm(text));
    }
    PortSpec spec = PortSpec.parse(text);
    Protocol protocol = Protocol.valueOf(spec.protocol().toUpperCase(Locale.ROOT));
    List<ParsedPort> ports = new ArrayList<>();
    for (PortSpec.Port port : spec.ports()) {
      ports.add(
          new ParsedPort(
              protocol,
              target(port.target(), text),
              port.published(),
              null,
              false,
              spec.address().isEmpty() ? null : HostIp.canonical(spec.address())));
    }
    return ports;
  }

  private static int target(int port, String text) throws InvalidValueException {
    if (port == 0) {
      throw new InvalidValueException(
          "'" + text + "': the container port must be between 1 and " + MAX_PORT);
    }
    return port;
  }

  /**
   * A port as a flag specifies it.
   *
   * @param published the published port; 0 if unspecified
   * @param mode the publish mode; null if unspecified
   * @param hostIp the host address; null if unspecified
   */
  private record ParsedPort(
      Protocol protocol,
      int target,
      int published,
      @Nullable PublishMode mode,
      boolean preserveClientIp,
      @Nullable String hostIp) {
    /**
     * Returns the ports to add. Without an address, a port keeps the addresses of the one that it
     * repeats or replaces, so that a loopback port is not opened to other hosts by accident.
     *
     * @param original the ports before the update
     * @param existing the ports after the edits so far
     */
    List<PublishedPort> toPublishedPorts(
        List<PublishedPort> original, Set<PublishedPort> existing) {
      PublishedPort port =
          new PublishedPort(
              protocol,
              target,
              published,
              mode == null ? defaultMode(existing) : mode,
              preserveClientIp,
              hostIp == null ? HostIp.ALL : hostIp);
      if (hostIp != null) {
        return List.of(port);
      }
      List<PublishedPort> kept =
          existing.stream()
              .filter(other -> other.withoutOptions().equals(port.withoutOptions()))
              .toList();
      if (kept.isEmpty()) {
        Stream<PublishedPort> loopback =
            existing.stream().filter(other -> !other.hostIp().isEmpty());
        kept = LoopbackPorts.opened(original, Stream.concat(loopback, Stream.of(port)).toList());
      }
      return kept.isEmpty()
          ? List.of(port)
          : kept.stream().map(other -> port.withHostIp(other.hostIp())).toList();
    }

    /** A loopback port keeps its mode, because a second port with its number would collide. */
    private PublishMode defaultMode(Set<PublishedPort> existing) {
      return existing.stream()
          .filter(other -> !other.hostIp().isEmpty() && other.published() == published)
          .filter(other -> other.protocol() == protocol && other.target() == target)
          .map(PublishedPort::mode)
          .findFirst()
          .orElse(PublishMode.INGRESS);
    }

    /** Returns whether {@code --publish-rm} removes a port. Unspecified fields match any value. */
    boolean matches(PublishedPort port) {
      return port.target() == target
          && port.protocol() == protocol
          && (published == 0 || port.published() == published)
          && (hostIp == null || hostIp.isEmpty() || port.hostIp().equals(hostIp))
          && (mode == null || port.mode() == mode);
    }
  }

  /** Parses a port in the long syntax. */
  private static ParsedPort longForm(String text) throws InvalidValueException {
    Protocol protocol = Protocol.TCP;
    int target = 0;
    int published = 0;
    PublishMode mode = null;
    boolean preserveClientIp = false;
    String hostIp = null;
    for (CsvFields.Field field : CsvFields.of(text)) {
      String value = field.value().toLowerCase(Locale.ROOT);
      switch (field.key()) {
        case "target" -> target = (int) FlagValues.parseUnsigned(value, MAX_PORT);
        case "published" -> published = (int) FlagValues.parseUnsigned(value, MAX_PORT);
        case "protocol" ->
            protocol = FlagValues.parseEnum(Protocol.class, value, "invalid protocol value %s");
        case "mode" ->
            mode = FlagValues.parseEnum(PublishMode.class, value, "invalid publish mode value %s");
        case "host-ip" -> hostIp = HostIp.canonical(value);
        case "preserve-client-ip" -> preserveClientIp = field.asBoolean();
        default -> throw new InvalidValueException("invalid field key " + field.key());
      }
    }
    if (target == 0) {
      throw new InvalidValueException("'" + text + "': missing mandatory field \"target\"");
    }
    return new ParsedPort(protocol, target, published, mode, preserveClientIp, hostIp);
  }
}
