package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * The counter of a volume. See {@link dev.skep.api.model.VolumeMark}.
 *
 * @param directory the parent of the volume's mount point
 */
public record PositionFile(Path directory) {
  private static final String NAME = "skep-position";

  /** Returns the counter, or 0 if the file is missing or invalid. */
  public long read() throws IOException {
    try {
      return Long.parseLong(Files.readString(directory.resolve(NAME), ISO_8859_1));
    } catch (NoSuchFileException | NumberFormatException _) {
      return 0;
    }
  }

  /** Increments the counter durably and returns it, or returns empty if it is below a value. */
  OptionalLong increment(long expected) throws IOException {
    // A round and a backup can mark a volume at the same time.
    synchronized (PositionFile.class) {
      long current = read();
      if (current < expected) {
        return OptionalLong.empty();
      }
      AtomicFile.write(directory.resolve(NAME), Long.toString(current + 1).getBytes(ISO_8859_1));
      return OptionalLong.of(current + 1);
    }
  }
}
