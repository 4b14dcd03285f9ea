package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.model.Container;
import dev.skep.agent.runtime.RuntimeFailure;
import java.util.Set;

/**
 * Confirms the state of listed containers. If a container exits while the disk is full, the engine
 * cannot update its list, and shows the container as running until it is removed.
 */
final class ListedContainers {
  /** The engine reports a container as {@code removing} only after its process has exited. */
  private static final Set<String> STOPPED = Set.of("created", "exited", "dead", "removing");

  private ListedContainers() {}

  /** Returns whether a listed container has no process. Inspects it if it is listed as running. */
  static boolean isStopped(DockerEngine engine, Container container) throws RuntimeFailure {
    return STOPPED.contains(orEmpty(container.getState()))
        || engine
            .find(docker -> docker.inspectContainerCmd(container.getId()))
            .map(found ->
                found.getState() != null && STOPPED.contains(orEmpty(found.getState().getStatus())))
            .orElse(true);
  }
}
