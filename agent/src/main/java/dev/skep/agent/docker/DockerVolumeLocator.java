package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.logs.LogArchiver;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.agent.transfer.VolumeLocator;
import dev.skep.agent.transfer.VolumeWriter;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.StoredVolume;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Finds the volumes of the Docker Engine on this host. It keeps no connection between calls.
 *
 * @param address the engine's address, such as {@code unix:///a.sock}
 * @param logs keeps the logs of the stopped tasks that are removed along with a volume
 */
public record DockerVolumeLocator(String address, LogArchiver logs) implements VolumeLocator {
  /** Creates a locator that archives no logs. */
  public DockerVolumeLocator(String address) {
    this(address, LogArchiver.NONE);
  }

  @Override
  public Optional<StoredVolume> find(String name) throws RuntimeFailure {
    try (DockerVolumeStore store = new DockerVolumeStore(address)) {
      Optional<StoredVolume> volume = store.inspect(name);
      if (volume.filter(StoredVolume::isMovable).isPresent()
          && !volume.get().mountpoint().endsWith("/" + name + "/_data")) {
        throw new RuntimeFailure.Rejected(
            "the engine stores volume " + name + " in an unknown layout");
      }
      return volume;
    }
  }

  @Override
  public Path root() throws RuntimeFailure {
    try (DockerEngine engine = new DockerEngine(address, DockerEngine.Timeouts.defaults())) {
      return Path.of(orEmpty(EngineInfo.query(engine).getDockerRootDir()), "volumes");
    }
  }

  @Override
  public VolumeStore connect() {
    return new DockerVolumeStore(address, logs);
  }

  @Override
  public Optional<VolumeStamp> stamp(String name) throws RuntimeFailure {
    try (DockerEngine engine = new DockerEngine(address, DockerEngine.Timeouts.defaults())) {
      Optional<VolumeListing.Entry> volume = VolumeListing.Entry.find(engine, name);
      return volume.isEmpty() ? Optional.empty() : StampFile.read(volume.get());
    }
  }

  @Override
  public List<VolumeWriter> writers(List<StoredVolume> volumes) throws RuntimeFailure {
    try (DockerEngine engine = new DockerEngine(address, DockerEngine.Timeouts.defaults())) {
      return VolumeWriters.find(engine, volumes);
    }
  }
}
