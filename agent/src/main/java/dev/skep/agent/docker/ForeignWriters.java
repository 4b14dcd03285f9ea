package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.ForeignWriter;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.state.TaskData;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SlotMounts;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the containers that skep did not start, and that write to a task's volumes. Other tasks do
 * not count, because admission has decided which stacks may mount a volume.
 */
final class ForeignWriters {
  private ForeignWriters() {}

  /**
   * Returns the first such container by name that is running, paused or restarting.
   *
   * @param volumes the task's mounts of named volumes, with placeholders expanded
   */
  static Optional<ForeignWriter> find(DockerEngine engine, AssignedTask task, List<Mount> volumes)
      throws RuntimeFailure {
    List<Mount> written = volumes.stream().filter(mount -> needsSoleWriter(task, mount)).toList();
    if (written.isEmpty()) {
      return Optional.empty();
    }
    List<Container> running = engine.query(docker -> docker.listContainersCmd());
    return running.stream()
        .filter(ForeignWriters::isForeign)
        .flatMap(container ->
            written.stream()
                .filter(volume ->
                    orEmpty(container.getMounts()).stream().anyMatch(it -> writesTo(it, volume)))
                .map(volume -> new ForeignWriter(nameOf(container), volume.source())))
        .min(Comparator.comparing(ForeignWriter::container));
  }

  /** A disposable volume counts, because the other container may depend on its files. */
  private static boolean needsSoleWriter(AssignedTask task, Mount mount) {
    return !mount.readOnly()
        && VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions())
        && TaskData.durabilityOf(SlotMounts.specOf(task), mount) != Durability.SHARED;
  }

  private static boolean isForeign(Container container) {
    Map<String, String> labels = orEmpty(container.getLabels());
    return !Labels.isTask(nameOf(container), labels)
        && !PauseContainers.includes(container)
        && !nameOf(container).startsWith(ContainerRunner.BACKUP_PREFIX)
        && !"true".equals(labels.get(ForeignWriter.ALLOWED_LABEL));
  }

  /** As for a capture, a bind mount counts only if its source is inside the volume. */
  private static boolean writesTo(ContainerMount mount, Mount volume) {
    String source = orEmpty(mount.getSource()) + "/";
    String device = volume.volumeOptions().getOrDefault("device", "").replaceFirst("/+$", "");
    return Boolean.TRUE.equals(mount.getRw())
        && (volume.source().equals(mount.getName())
            || source.contains("/volumes/" + volume.source() + "/_data/")
            || (device.startsWith("/") && source.startsWith(device + "/")));
  }

  /** The names of a container's legacy links have a second slash. */
  private static String nameOf(Container container) {
    return orEmpty(container.getNames()).stream()
        .map(DockerRuntime::stripLeadingSlash)
        .filter(name -> !name.contains("/"))
        .findFirst()
        .orElse(orEmpty(container.getId()));
  }
}
