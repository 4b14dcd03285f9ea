package dev.skep.net.overlay;

import dev.skep.net.DeviceNames;
import dev.skep.net.nftables.Table.Chain;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Builds the rules of an nftables chain. */
final class ChainBuilder {
  /** Matches the names of all of skep's devices. */
  static final String SKEP_DEVICES = quote(DeviceNames.PREFIX + "*");

  private final List<String> rules = new ArrayList<>();

  static String quote(String name) {
    return '"' + name + '"';
  }

  /**
   * Adds a rule. Each argument that is a collection becomes an anonymous set. The rule is omitted
   * if one of them is empty, because it could not match any packet.
   */
  ChainBuilder add(String format, Object... arguments) {
    Object[] formatted = arguments.clone();
    for (int i = 0; i < formatted.length; i++) {
      if (formatted[i] instanceof Collection<?> elements) {
        if (elements.isEmpty()) {
          return this;
        }
        formatted[i] =
            elements.stream()
                .map(String::valueOf)
                .distinct()
                .sorted()
                .collect(Collectors.joining(", ", "{ ", " }"));
      }
    }
    rules.add(format.formatted(formatted));
    return this;
  }

  /** Returns a base chain, such as {@code type filter hook input priority 0}, with the rules. */
  Chain toChain(String type, String hook, int priority) {
    return new Chain("type %s hook %s priority %s".formatted(type, hook, priority), rules);
  }

  /** Returns a regular chain with the rules. */
  Chain toChain() {
    return new Chain("", rules);
  }
}
