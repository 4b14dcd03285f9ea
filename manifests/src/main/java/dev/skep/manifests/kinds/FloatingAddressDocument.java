package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredFloatingAddress;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.Scalar;
import dev.skep.manifests.tree.Fields;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads FloatingAddress documents. Admission compares the address with those of the cluster. */
final class FloatingAddressDocument {
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);

  /** A longer attempt would delay the retry while clients still reach the previous holder. */
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(10);

  /** Maximum length of a command with its arguments, because each candidate receives it. */
  private static final int MAX_COMMAND_LENGTH = 32_768;

  /** The prefix of the variables that skep passes to a hook. */
  private static final String RESERVED_PREFIX = "SKEP_";

  private FloatingAddressDocument() {}

  static DesiredFloatingAddress read(Document document) {
    ObjectDocuments.checkName(document, NameRules.validateObjectName(document.name()));
    Fields fields = document.spec();
    FloatingAddress.Spec spec =
        new FloatingAddress.Spec(
            fields.mapping().get("address").isEmpty() ? "" : address(fields),
            fields.text("interface"),
            IngressDocument.constraints(fields),
            fields.inner("onMove").map(FloatingAddressDocument::hook).orElse(null));
    if (fields.mapping().get("address").isEmpty() && spec.onMove() == null) {
      fields.reject(
          "address", "the floating address has no effect; set 'address', 'onMove' or both");
    }
    return new DesiredFloatingAddress(document.name(), document.labels(), spec);
  }

  private static String address(Fields fields) {
    String text = fields.text("address");
    // Other programs read an IPv4 number with a leading zero as octal.
    Optional<InetAddress> parsed =
        HostIp.parse(text)
            .filter(it -> it instanceof Inet6Address || it.getHostAddress().equals(text));
    if (parsed.isEmpty()) {
      fields.reject(
          "address",
          "'%s' is not an IP address; write one without a prefix length, such as 192.168.1.50"
              .formatted(Strings.oneLine(text)));
    }
    parsed
        .flatMap(FloatingAddressDocument::specialPurpose)
        .ifPresent(purpose ->
            fields.reject(
                "address",
                "%s is a %s address; use an unused address of the nodes' network"
                    .formatted(text, purpose)));
    return parsed.map(HostIp::format).orElse("");
  }

  /** Returns the kind of an address that clients on other hosts cannot connect to (RFC 6890). */
  private static Optional<String> specialPurpose(InetAddress address) {
    int first = Byte.toUnsignedInt(address.getAddress()[0]);
    if (address.isLoopbackAddress()) {
      return Optional.of("loopback");
    } else if (address.isMulticastAddress()) {
      return Optional.of("multicast");
    } else if (address.isLinkLocalAddress()) {
      return Optional.of("link-local");
    }
    return first == 0 || (address instanceof Inet4Address && first >= 240)
        ? Optional.of("reserved")
        : Optional.empty();
  }

  private static FloatingAddress.Hook hook(Fields hook) {
    hook.check("image", () -> ImageName.parse(hook.text("image")));
    Duration timeout = hook.duration("timeout").orElse(FloatingAddress.Hook.DEFAULT_TIMEOUT);
    if (timeout.compareTo(MIN_TIMEOUT) < 0 || timeout.compareTo(MAX_TIMEOUT) > 0) {
      hook.reject("timeout", "'timeout' must be between 1s and 10m");
    }
    Map<String, String> environment = variables(hook, "environment");
    Map<String, String> secrets = variables(hook, "secrets");
    for (String name : environment.keySet()) {
      if (secrets.containsKey(name)) {
        hook.within("environment")
            .reject(name, name + " is also set in 'secrets'; remove one of them");
      }
    }
    return new FloatingAddress.Hook(
        hook.text("image"), command(hook), environment, secrets, timeout);
  }

  private static List<String> command(Fields hook) {
    boolean isScript = hook.mapping().at("command") instanceof Scalar;
    String text = isScript ? hook.text("command") : String.join(" ", hook.texts("command"));
    if (text.isBlank()) {
      hook.reject("command", "'command' must not be empty");
    } else if (text.length() > MAX_COMMAND_LENGTH || text.contains("\0")) {
      hook.reject(
          "command",
          "'command' must have at most %d characters, and no NUL character"
              .formatted(MAX_COMMAND_LENGTH));
    }
    return isScript ? List.of("sh", "-c", text) : hook.texts("command");
  }

  private static Map<String, String> variables(Fields hook, String key) {
    Map<String, String> variables = hook.pairs(key);
    for (String name : variables.keySet()) {
      if (name.startsWith(RESERVED_PREFIX)) {
        hook.within(key)
            .reject(
                name,
                "the prefix of %s is reserved for skep's own variables; rename it".formatted(name));
      }
    }
    return variables;
  }
}
