package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.Version;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineFeature;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.UnmountedVolumes;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SlotMounts;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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
   * @return the task with the mounts of its slot's volumes, which depend on its image
   * @throws RuntimeFailure.Rejected if the task cannot run on the node
   */
  AssignedTask validate(AssignedTask task, Node.Description node, VersionSource version)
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
    return withSlotVolumes(task, task.placeholders(node).host().hostname());
  }

  private AssignedTask withSlotVolumes(AssignedTask task, String host) throws RuntimeFailure {
    // Without the image, the engine rejects the container with the message that users know.
    Optional<ContainerConfig> image =
        DockerImageStore.find(engine, task.spec().container().image())
            .map(InspectImageResponse::getConfig);
    Set<String> imageVolumes = image.map(it -> orEmpty(it.getVolumes()).keySet()).orElse(Set.of());
    ServiceSpec spec = SlotMounts.specOf(task);
    Optional<String> problem =
        image.flatMap(config ->
            UnmountedVolumes.findUnknownPath(spec, imageVolumes)
                .or(() ->
                    UnmountedVolumes.findMisplacedData(
                        spec, imageVolumes, orEmpty(config.getEnv()))));
    if (problem.isPresent()) {
      throw new RuntimeFailure.Rejected(problem.get()).asConfigError();
    }
    List<ContainerSpec.Mount> mounts = SlotMounts.of(task, imageVolumes);
    for (ContainerSpec.Mount mount : mounts) {
      localVolumes.requireComplete(mount.source(), host);
    }
    return SlotMounts.apply(task, mounts);
  }
}
