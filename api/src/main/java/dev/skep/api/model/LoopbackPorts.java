package dev.skep.api.model;

import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.value.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the loopback ports that a new list of ports opens to other hosts. A port on all addresses
 * opens the loopback ports with its published number. If the number is new, it opens the removed
 * loopback ports with its target.
 */
public final class LoopbackPorts {
  private final Set<Key> open = new HashSet<>();
  private final Map<Key, List<PublishedPort>> byNumber = new HashMap<>();
  private final Map<Key, List<PublishedPort>> removedByTarget = new HashMap<>();

  /** Identifies a port by its published number or by its target. The other number is zero. */
  private record Key(Protocol protocol, int published, int target) {
    static Key of(PublishedPort port) {
      return port.published() == 0 ? ofTarget(port) : new Key(port.protocol(), port.published(), 0);
    }

    static Key ofTarget(PublishedPort port) {
      return new Key(port.protocol(), 0, port.target());
    }
  }

  private LoopbackPorts(List<PublishedPort> current, List<PublishedPort> next) {
    Set<Key> remaining = new HashSet<>(next.stream().map(Key::of).toList());
    for (PublishedPort port : current) {
      if (port.hostIp().isEmpty()) {
        open.add(Key.of(port));
      } else {
        byNumber.computeIfAbsent(Key.of(port), _ -> new ArrayList<>()).add(port);
        if (!remaining.contains(Key.of(port))) {
          removedByTarget.computeIfAbsent(Key.ofTarget(port), _ -> new ArrayList<>()).add(port);
        }
      }
    }
  }

  /** Returns the loopback ports in {@code current} that {@code next} opens to other hosts. */
  public static List<PublishedPort> opened(List<PublishedPort> current, List<PublishedPort> next) {
    LoopbackPorts ports = new LoopbackPorts(current, next);
    return next.stream().flatMap(port -> ports.openedBy(port).stream()).distinct().toList();
  }

  /**
   * Returns {@code next}, in which each port that would open a loopback port has the addresses of
   * that port instead.
   */
  public static List<PublishedPort> keep(List<PublishedPort> current, List<PublishedPort> next) {
    LoopbackPorts ports = new LoopbackPorts(current, next);
    return next.stream().flatMap(ports::restrict).toList();
  }

  private Stream<PublishedPort> restrict(PublishedPort port) {
    List<PublishedPort> opened = openedBy(port);
    return opened.isEmpty()
        ? Stream.of(port)
        : opened.stream()
            .map(PublishedPort::hostIp)
            .distinct()
            .map(port.withPreserveClientIp(false)::withHostIp);
  }

  private List<PublishedPort> openedBy(PublishedPort port) {
    return !port.hostIp().isEmpty() || open.contains(Key.of(port))
        ? List.of()
        : byNumber.getOrDefault(
            Key.of(port), removedByTarget.getOrDefault(Key.ofTarget(port), List.of()));
  }
}
