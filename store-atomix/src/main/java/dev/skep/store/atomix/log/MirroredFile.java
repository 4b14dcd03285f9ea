package dev.skep.store.atomix.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Stores a small record in two files so that it survives the loss of either one. The newest
 * readable record wins, so one file can be missing, corrupt or outdated.
 */
record MirroredFile(DoubleBufferedFile first, DoubleBufferedFile second) implements AutoCloseable {
  /** Opens a file and its mirror, creating them if they do not exist. */
  static MirroredFile open(Path path) throws IOException {
    DoubleBufferedFile first = DoubleBufferedFile.open(path);
    try {
      DoubleBufferedFile second =
          DoubleBufferedFile.open(path.resolveSibling(path.getFileName() + ".copy"));
      MirroredFile mirrored = new MirroredFile(first, second);
      Optional<byte[]> newest = mirrored.content();
      if (first.sequence() != second.sequence() && newest.isPresent()) {
        mirrored.write(newest.get());
        mirrored.force();
      }
      return mirrored;
    } catch (IOException e) {
      first.close();
      throw e;
    }
  }

  private DoubleBufferedFile newest() {
    return first.sequence() >= second.sequence() ? first : second;
  }

  /** Returns the most recently written record, or empty if neither file has a readable one. */
  Optional<byte[]> content() {
    return newest().content();
  }

  /**
   * Replaces the record in the first file only, because writing both files would slow down every
   * log append. The record immediately survives a process crash. It survives a power failure or the
   * loss of one file only after {@link #force}.
   */
  void write(byte[] record) throws IOException {
    first.write(newest().sequence() + 1, record);
  }

  /** Copies the record to the second file and syncs both files to disk. */
  void force() throws IOException {
    Optional<byte[]> record = first.content();
    if (record.isPresent() && second.sequence() < first.sequence()) {
      second.write(first.sequence(), record.get());
    }
    first.force();
    second.force();
  }

  @Override
  public void close() throws IOException {
    try (first) {
      second.close();
    }
  }
}
