package dev.skep.agent.docker;

import com.github.dockerjava.api.model.Network;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Maps cluster networks to their names in the engine. A network normally keeps its cluster name,
 * but it gets the prefix {@value #PREFIX} if the engine was in Swarm mode when the network was
 * created. The prefix avoids conflicts with Swarm networks, which appear on an engine only when a
 * task needs them.
 */
final class NetworkNames {
  private static final String PREFIX = "skep-";

  /** Engine network names, keyed by cluster network ID. */
  private final Map<String, String> names = new ConcurrentHashMap<>();

  /** Updates the mapping from the engine's networks, which are keyed by cluster network ID. */
  void update(Map<String, Network> existing) {
    names.keySet().retainAll(existing.keySet());
    existing.forEach((id, network) -> names.put(id, network.getName()));
  }

  /** Records the name of a newly created network. */
  void register(Overlay overlay, String name) {
    names.put(overlay.id().toString(), name);
  }

  /** Returns the engine's name for an existing network. */
  String nameOf(Overlay overlay) {
    return names.getOrDefault(overlay.id().toString(), overlay.name());
  }

  /** Chooses the name for a network that is about to be created. */
  static String choose(DockerEngine engine, Overlay overlay) throws RuntimeFailure {
    return EngineSwarmInfo.of(engine).isActive() ? PREFIX + overlay.name() : overlay.name();
  }

  /**
   * Returns whether the name of an existing engine network may conflict with the name of the
   * desired network.
   */
  static boolean conflictsWith(Network existing, Overlay desired) {
    return existing.getName().equals(desired.name())
        || existing.getName().equals(PREFIX + desired.name());
  }
}
