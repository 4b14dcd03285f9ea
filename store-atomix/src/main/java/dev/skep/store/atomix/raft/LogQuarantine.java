package dev.skep.store.atomix.raft;

import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Quarantines the Raft log of a manager that has lost its hard state. The manager must be
 * readmitted and then receives all data from the other managers. The quarantined log is kept as a
 * last resort in case they never come back.
 */
final class LogQuarantine {
  private static final String LOG_DIRECTORY = "raft";

  /**
   * The files to move. The log is moved last, so that a move interrupted by a crash is repeated at
   * the next startup.
   */
  private static final List<String> FILE_NAMES = List.of("members", "retained", LOG_DIRECTORY);

  private final Path directory;
  private final Path quarantineDirectory;

  /**
   * Creates the quarantine for a store.
   *
   * @param directory the store's directory
   */
  LogQuarantine(Path directory) {
    this.directory = directory;
    this.quarantineDirectory = directory.resolve("quarantine");
  }

  /**
   * Moves the log into quarantine. If a log is already quarantined, that one is kept and the
   * current log is deleted, because nothing has been written since.
   */
  void quarantine() throws IOException {
    if (Files.exists(quarantineDirectory.resolve(LOG_DIRECTORY))) {
      clear();
    } else {
      discard();
      Files.createDirectories(quarantineDirectory);
      move(directory, quarantineDirectory);
    }
  }

  /** Restores the quarantined log, replacing any log that was created since. */
  void restore() throws IOException {
    if (Files.exists(quarantineDirectory.resolve(LOG_DIRECTORY))) {
      clear();
      move(quarantineDirectory, directory);
    }
  }

  private void clear() throws IOException {
    for (String name : FILE_NAMES) {
      AtomicFile.deleteTree(directory.resolve(name));
    }
  }

  /** Deletes the quarantined log once this manager has been readmitted. */
  void discard() throws IOException {
    AtomicFile.deleteTree(quarantineDirectory);
  }

  private static void move(Path from, Path to) throws IOException {
    for (String name : FILE_NAMES) {
      if (Files.exists(from.resolve(name))) {
        Files.move(from.resolve(name), to.resolve(name));
      }
    }
    AtomicFile.syncDirectory(from);
    AtomicFile.syncDirectory(to);
  }
}
