package dev.skep.api.wire.docker;

import dev.skep.api.model.LoopbackPorts;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.value.Protocol;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Restores the settings of ports that Swarm clients drop when they send a spec back. Without this,
 * {@code docker service scale} would publish a loopback port on all addresses.
 */
final class PortOptions {
  private PortOptions() {}

  /** Identifies a port by its published number, or by its target if the number is allocated. */
  private record Key(Protocol protocol, int published, int target, PublishMode mode) {
    static Key of(PublishedPort port) {
      return new Key(
          port.protocol(),
          port.published(),
          port.published() == 0 ? port.target() : 0,
          port.mode());
    }

    /**
     * Returns the key of the current port that a requested one replaces, preferably in its mode.
     */
    static Key replacedBy(PublishedPort port, Set<Key> current) {
      PublishMode other = port.mode() == PublishMode.HOST ? PublishMode.INGRESS : PublishMode.HOST;
      return of(current.contains(of(port)) ? port : port.withMode(other));
    }
  }

  /**
   * Returns the requested ports with the options of the current ones. A port keeps its host
   * addresses even if its target, number or mode changes. The order of an unchanged list is
   * preserved.
   */
  static List<PublishedPort> restore(List<PublishedPort> requested, List<PublishedPort> current) {
    Set<PublishedPort> known = new HashSet<>(current);
    Map<Key, Queue<String>> addresses = new HashMap<>();
    for (PublishedPort port : current) {
      addresses.computeIfAbsent(Key.of(port), _ -> new ArrayDeque<>()).add(port.hostIp());
    }
    Set<Key> keys = Set.copyOf(addresses.keySet());
    List<PublishedPort> restored = new ArrayList<>();
    Map<Key, String> lastAddress = new HashMap<>();
    for (PublishedPort port : requested) {
      Key key = Key.replacedBy(port, keys);
      Queue<String> unused = addresses.getOrDefault(key, new ArrayDeque<>());
      if (port.hostIp().isEmpty()) {
        String address = unused.isEmpty() ? lastAddress.getOrDefault(key, "") : unused.remove();
        lastAddress.put(key, address);
        PublishedPort preserving = port.withPreserveClientIp(true);
        restored.add(
            address.isEmpty() && known.contains(preserving)
                ? preserving
                : port.withHostIp(address));
      } else {
        restored.add(port);
      }
    }
    // The Docker CLI merges the entries of a port that has several addresses, which look identical.
    for (PublishedPort port : List.copyOf(restored)) {
      Key key = Key.replacedBy(port, keys);
      Queue<String> unused = addresses.remove(key);
      if (unused != null && lastAddress.containsKey(key)) {
        unused.stream()
            .map(port::withHostIp)
            .filter(other -> other.differsOnlyInLoopbackAddress(port) && !restored.contains(other))
            .forEach(restored::add);
      }
    }
    return LoopbackPorts.keep(current, restored);
  }
}
