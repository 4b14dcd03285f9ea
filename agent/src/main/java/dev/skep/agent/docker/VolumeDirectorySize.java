package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.host.DirectorySize;
import dev.skep.agent.runtime.NodeStorage.Size;
import java.io.File;
import java.nio.file.Path;

/**
 * Measures the parts of a local volume's directory, which has the data and, next to it, the
 * captures and earlier standby rounds. The methods block.
 */
final class VolumeDirectorySize {
  private static final String DATA = "_data";

  private VolumeDirectorySize() {}

  /** Returns the size of the data alone, so that no task is evicted for the growth of a capture. */
  static Size ofData(Path volume) {
    Path data = volume.resolve(DATA);
    // A volume with driver options is another file system, which is mounted below its directory.
    return DockerStorage.device(data).equals(DockerStorage.device(volume))
        ? DirectorySize.of(data)
        : new Size(0, 0, true);
  }

  /** Returns the disk usage of the other directories, in bytes. */
  static long ofCaptures(Path volume) {
    return orEmpty(volume.toFile().listFiles(File::isDirectory)).stream()
        .filter(directory -> !directory.getName().equals(DATA))
        .mapToLong(directory -> DirectorySize.of(directory.toPath()).bytes())
        .sum();
  }
}
