package dev.skep.server.leader.tag;

import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.ImageName;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads tags and manifests from registries. Implementations are thread-safe, and all calls block.
 */
public interface TagRegistry {
  /** The registry of a node without an engine, which has the settings for reaching one. */
  TagRegistry NONE =
      (_, _) -> {
        throw new RuntimeFailure.Unavailable("this manager has no Docker Engine");
      };

  /**
   * Returns the digest to which a tag points.
   *
   * @throws RuntimeFailure with a message that has no credentials and no part of a response
   */
  String digest(ImageName tag, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException;

  /**
   * Returns the manifests that the index with a digest lists, by {@code os/architecture}. The
   * result is empty if the digest is not that of an index, or no longer exists.
   */
  default Map<String, Set<String>> manifests(ImageName pinned, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    return Map.of();
  }
}
