package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Version;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineFeature;
import dev.skep.api.model.Node;
import dev.skep.api.state.UnmountedVolumes;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.List;
import java.util.Optional;

/** Validates a task before any resources are created, so that a rejected task needs no cleanup. */
record TaskValidator(DockerEngine engine, LocalVolumes localVolumes, Id nodeId) {
  /** Provides the engine's version, which only some tasks need. */
  @FunctionalInterface
  interface VersionSource {
    Version get() throws RuntimeFailure;
  }

  /**
   * Checks a task against the node's engine, volumes and images.
   *
   * @throws RuntimeFailure.Rejected if the task cannot run on the node
   */
  void validate(AssignedTask task, Node.Description node, VersionSource version)
      throws RuntimeFailure {
    ContainerSpec container = task.spec().container();
    List<ContainerSpec.Mount> volumes;
    try {
      for (EngineFeature feature : EngineFeature.usedBy(container)) {
        EngineInfo.check(feature, version.get());
      }
      volumes =
          new ContainerRequest(task, nodeId, node, List.of(), Endpoints.none()).namedVolumes();
    } catch (RuntimeFailure.Rejected e) {
      throw e.asConfigError();
    }
    for (ContainerSpec.Mount volume : volumes) {
      localVolumes.requireComplete(volume.source(), task.placeholders(node).host().hostname());
      if (!VolumeFiller.fills(container, volume)) {
        localVolumes.requireFilled(volume.source(), task.placeholders(node).host().hostname());
      }
      if (!volume.declaresVolume()) {
        continue;
      }
      Optional<String> problem =
          ExistingVolume.find(engine, volume.source())
              .flatMap(existing ->
                  existing.findMismatch(volume, task.placeholders(node).host().hostname()));
      if (problem.isPresent()) {
        throw new RuntimeFailure.Rejected(problem.get()).asConfigError();
      }
    }
    checkImageVolumes(container);
  }

  /** Rejects a task before it writes data to an anonymous volume instead of its named one. */
  private void checkImageVolumes(ContainerSpec container) throws RuntimeFailure {
    if (!UnmountedVolumes.keepsData(container)) {
      return;
    }
    Optional<String> problem =
        DockerImageStore.find(engine, container.image())
            .map(InspectImageResponse::getConfig)
            .flatMap(image ->
                UnmountedVolumes.findMisplacedData(
                    container, orEmpty(image.getVolumes()).keySet(), orEmpty(image.getEnv())));
    if (problem.isPresent()) {
      throw new RuntimeFailure.Rejected(problem.get()).asConfigError();
    }
  }
}
