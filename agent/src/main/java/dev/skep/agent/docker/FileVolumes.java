package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.files.FileVersions;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.WritableFiles;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Creates the volumes of {@linkplain WritableFiles writable files}, and deploys their versions. */
final class FileVolumes {
  private final DockerEngine engine;

  FileVolumes(DockerEngine engine) {
    this.engine = engine;
  }

  /**
   * Adds a version to the volume of a mount. Synchronized because the tasks that share a volume
   * start at the same time.
   *
   * @param mount the mount, without placeholders
   * @return the mounts that replace it. Engines before version 26 cannot mount one file of a
   *     volume, so the file is a bind mount. The whole volume is mounted too, which shows the other
   *     versions, and lets the engine, backups and moves find the container.
   */
  synchronized List<Mount> deploy(Mount mount, FileArchive.Entry file, IdMapping ids)
      throws RuntimeFailure, IOException {
    String name = mount.source();
    if (Entry.find(engine, name).isEmpty()) {
      engine.query(
          docker -> docker.createVolumeCmd().withName(name).withLabels(mount.volumeLabels()));
    }
    Entry volume =
        Entry.find(engine, name)
            .filter(found -> StampFile.directoryOf(found).isPresent())
            .orElseThrow(() -> new IOException("it is not a plain local volume"));
    FileVersions versions = new FileVersions(Path.of(orEmpty(volume.mountpoint())));
    Path current = versions.deploy(file, ids);
    if (versions.deployed().size() > 1) {
      Set<String> mounted = mountedPaths();
      mounted.add(current.toString());
      versions.deleteUnchanged(mounted);
    }
    return List.of(
        Mount.of(Mount.Type.BIND, current.toString(), mount.target(), mount.readOnly()),
        mount.withSubpath("").withTarget(WritableFiles.versionDirectory(mount.target())));
  }

  private Set<String> mountedPaths() throws RuntimeFailure {
    Set<String> paths = new HashSet<>();
    engine.query(docker -> docker.listContainersCmd().withShowAll(true)).stream()
        .flatMap(container -> orEmpty(container.getMounts()).stream())
        .forEach(mount -> paths.add(orEmpty(mount.getSource())));
    return paths;
  }
}
