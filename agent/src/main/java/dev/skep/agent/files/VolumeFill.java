package dev.skep.agent.files;

import dev.skep.agent.runtime.IdMapping;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Writes the initial content of a new volume. The files are extracted next to the data directory,
 * and then replace it with one rename(2), which fails unless the directory is empty. A crash
 * therefore leaves all of the files or none, and no data is ever overwritten.
 *
 * @param data the volume's data directory
 */
public record VolumeFill(Path data) {
  private static final String STAGING = "skep-fill";

  /** Distinguishes a volume that is legitimately empty from one that has not been filled. */
  private static final String MARKER = "skep-filled";

  /** Returns whether the volume is empty and has never been filled. */
  public boolean isPending() throws IOException {
    if (Files.exists(data.resolveSibling(MARKER))) {
      return false;
    }
    try (Stream<Path> files = Files.list(data)) {
      return files.findAny().isEmpty();
    }
  }

  /** Fills the volume, which must be empty. The files are on disk when this method returns. */
  public void write(FileArchive content, IdMapping ids) throws IOException {
    Path staging = data.resolveSibling(STAGING);
    AtomicFile.deleteTree(staging);
    ArchiveFiles.extract(content, staging, ids);
    try (Stream<Path> files = Files.walk(staging)) {
      for (Path file : files.toList()) {
        try (FileChannel channel = FileChannel.open(file)) {
          channel.force(true);
        }
      }
    }
    AtomicFile.rename(staging, data);
  }

  /** Records that the volume must never be filled again, even if a task deletes all files. */
  public void markComplete() throws IOException {
    if (!Files.exists(data.resolveSibling(MARKER))) {
      AtomicFile.write(data.resolveSibling(MARKER), new byte[0]);
    }
  }
}
