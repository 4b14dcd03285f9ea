package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.PendingHealthCheck;
import dev.skep.agent.transfer.VolumeWriter;
import dev.skep.api.value.StoredVolume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Finds the containers that can write to volumes, including those that skep did not start. */
final class VolumeWriters {
  /** Prevents an overflow. */
  private static final int MAX_COUNTED_RETRIES = 1_000_000;

  private VolumeWriters() {}

  /** Returns the running and paused containers that have a writable mount of one of the volumes. */
  static List<VolumeWriter> find(DockerEngine engine, List<StoredVolume> volumes)
      throws RuntimeFailure {
    List<VolumeWriter> writers = new ArrayList<>();
    List<Container> running = engine.query(docker -> docker.listContainersCmd());
    for (Container container : running) {
      if (!PauseContainers.includes(container)
          && orEmpty(container.getMounts()).stream()
              .anyMatch(mount -> volumes.stream().anyMatch(volume -> canWrite(mount, volume)))) {
        engine
            .find(docker -> docker.inspectContainerCmd(container.getId()))
            .filter(found -> orZero(found.getState().getPidLong()) > 0)
            .map(VolumeWriters::describe)
            .ifPresent(writers::add);
      }
    }
    return writers;
  }

  /**
   * A bind mount of a directory above the volume does not count. Monitoring tools have such mounts,
   * and a capture detects a write through one.
   */
  private static boolean canWrite(ContainerMount mount, StoredVolume volume) {
    return Boolean.TRUE.equals(mount.getRw())
        && (volume.name().equals(mount.getName())
            || (orEmpty(mount.getSource()) + "/").startsWith(volume.mountpoint() + "/"));
  }

  private static VolumeWriter describe(InspectContainerResponse container) {
    return new VolumeWriter(
        container.getId(),
        orEmpty(container.getName()).replaceFirst("^/", ""),
        orZero(container.getState().getPidLong()),
        Instant.parse(orEmpty(container.getState().getStartedAt())),
        HealthChecks.of(container).map(VolumeWriters::toleranceOf));
  }

  /**
   * Each check during a pause can time out, and the interval starts when a check has ended. The
   * last check gets half of its timeout to run after the pause.
   */
  private static Duration toleranceOf(PendingHealthCheck check) {
    return check
        .interval()
        .plus(check.timeout())
        .multipliedBy(Math.min(check.retries(), MAX_COUNTED_RETRIES) - 1L)
        .plus(check.timeout().dividedBy(2));
  }
}
