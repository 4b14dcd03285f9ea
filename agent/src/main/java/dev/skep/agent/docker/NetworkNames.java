package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.session.NodeNetworks.Overlay;
import dev.skep.api.tree.Tree;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How the engine calls the cluster's networks: as the cluster does, or with {@value #PREFIX} before
 * it if the engine was in a swarm of its own when the network was made. That swarm may have a
 * network of the same name, and brings it to this engine only with the first task on it.
 */
final class NetworkNames {
  private static final String PREFIX = "skep-";

  /** By the ids in the cluster. */
  private final Map<String, String> names = new ConcurrentHashMap<>();

  /** Takes note of what the engine has, by the ids in the cluster. */
  void learn(Map<String, Tree> existing) {
    names.keySet().retainAll(existing.keySet());
    existing.forEach((id, network) -> names.put(id, network.at("Name").text()));
  }

  /** Takes note of a new one. */
  void made(Overlay overlay, String name) {
    names.put(overlay.id().toString(), name);
  }

  /** The name of a network that is there. */
  String of(Overlay overlay) {
    return names.getOrDefault(overlay.id().toString(), overlay.name());
  }

  /** The name for one that is to be made. */
  static String choose(DockerEngine engine, Overlay overlay) throws RuntimeFailure {
    return EngineSwarm.of(engine).isThere() ? PREFIX + overlay.name() : overlay.name();
  }

  /** Whether a network of the engine has a name that another one may need. */
  static boolean isInTheWay(Tree former, Overlay wanted) {
    return former.at("Name").text().equals(wanted.name())
        || former.at("Name").text().equals(PREFIX + wanted.name());
  }
}
