package dev.skep.store.atomix.log;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Checks whether a file system has enough free space for further writes. Atomix ignores short
 * writes, so on a full disk it would acknowledge partially written entries. Entries are therefore
 * appended only if there is space for many more of them.
 *
 * @param directory a directory on the file system to check
 * @param reserveBytes the minimum free space in bytes
 */
public record DiskSpace(Path directory, long reserveBytes) {
  /** Returns an error message if free space is below the reserve, or empty otherwise. */
  public Optional<String> checkFreeSpace() {
    return checkFreeSpace(0);
  }

  /**
   * Returns an error message if free space is below the reserve plus the given number of bytes, or
   * empty otherwise.
   */
  public Optional<String> checkFreeSpace(long extraBytes) {
    long free = directory.toFile().getUsableSpace();
    long needed = reserveBytes + extraBytes;
    if (free >= needed) {
      return Optional.empty();
    }
    if (!Files.exists(directory)) {
      return Optional.of(
          directory
              + " no longer exists; restart skepd to recover the data from other managers, if"
              + " possible");
    }
    return Optional.of(
        ("only %d MiB are available on the disk that holds %s, but the store requires %d MiB; free"
                + " up at least %d MiB ('skep describe node NAME --stale' shows what uses the disk)")
            .formatted(free >> 20, directory, needed >> 20, 1 + ((needed - free - 1) >> 20)));
  }
}
