package dev.skep.manifests.flags;

import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.value.Protocol;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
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
    for (List<PortSelector> selectors : flags.values("publish-rm", PortFlag::selectors)) {
      selectors.forEach(selector -> ports.removeIf(selector::matches));
    }
    for (String flag : List.of("publish", "publish-add")) {
      flags.values(flag, PortFlag::parse).forEach(ports::addAll);
    }
    return List.copyOf(ports);
  }

  /** Parses a flag value. A port range yields several ports. */
  static List<PublishedPort> parse(String text) throws InvalidValueException {
    if (text.contains("=")) {
      LongForm form = LongForm.of(text);
      return List.of(
          new PublishedPort(form.protocol, form.target, form.published, form.modeOrDefault()));
    }
    PortSpec spec = PortSpec.parse(text);
    if (!spec.address().isEmpty()) {
      throw new InvalidValueException(
          ("'%s': a service cannot publish a port on the single address %s; omit the address to"
                  + " publish on all addresses of each node")
              .formatted(text, spec.address()));
    }
    List<PublishedPort> ports = new ArrayList<>();
    for (PortSpec.Port port : spec.ports()) {
      ports.add(
          new PublishedPort(
              Protocol.valueOf(spec.protocol().toUpperCase(Locale.ROOT)),
              target(port.target(), text),
              port.published(),
              PublishMode.INGRESS));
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
   * Selects the ports that {@code --publish-rm} removes.
   *
   * @param published the published port; 0 matches any port
   * @param mode the publish mode; null matches any mode
   */
  private record PortSelector(
      Protocol protocol, int target, int published, @Nullable PublishMode mode) {
    boolean matches(PublishedPort port) {
      return port.target() == target
          && port.protocol() == protocol
          && (published == 0 || port.published() == published)
          && (mode == null || port.mode() == mode);
    }
  }

  private static List<PortSelector> selectors(String text) throws InvalidValueException {
    if (text.contains("=")) {
      LongForm form = LongForm.of(text);
      return List.of(new PortSelector(form.protocol, form.target, form.published, form.mode));
    }
    return parse(text).stream()
        .map(port -> new PortSelector(port.protocol(), port.target(), port.published(), null))
        .toList();
  }

  /** A port specified in the long syntax. */
  private static final class LongForm {
    private Protocol protocol = Protocol.TCP;
    private int target;
    private int published;
    private @Nullable PublishMode mode;

    static LongForm of(String text) throws InvalidValueException {
      LongForm form = new LongForm();
      for (CsvFields.Field field : CsvFields.of(text)) {
        form.set(field);
      }
      if (form.target == 0) {
        throw new InvalidValueException("'" + text + "': missing mandatory field \"target\"");
      }
      return form;
    }

    private void set(CsvFields.Field field) throws InvalidValueException {
      String value = field.value().toLowerCase(Locale.ROOT);
      switch (field.key()) {
        case "target" -> target = (int) FlagValues.parseUnsigned(value, MAX_PORT);
        case "published" -> published = (int) FlagValues.parseUnsigned(value, MAX_PORT);
        case "protocol" ->
            protocol =
                switch (value) {
                  case "tcp" -> Protocol.TCP;
                  case "udp" -> Protocol.UDP;
                  case "sctp" -> Protocol.SCTP;
                  default -> throw new InvalidValueException("invalid protocol value " + value);
                };
        case "mode" ->
            mode =
                switch (value) {
                  case "ingress" -> PublishMode.INGRESS;
                  case "host" -> PublishMode.HOST;
                  default -> throw new InvalidValueException("invalid publish mode value " + value);
                };
        default -> throw new InvalidValueException("invalid field key " + field.key());
      }
    }

    PublishMode modeOrDefault() {
      return mode == null ? PublishMode.INGRESS : mode;
    }
  }
}
