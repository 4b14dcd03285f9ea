package dev.skep.agent.transfer;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the rounds of standby copies that have been bound, and finishes each {@link
 * VolumeHandover} that was interrupted while its files were parked. It finds them on disk, so no
 * crash makes it forget one.
 */
final class LeftoverSweeper implements Runnable {
  /** A leftover is deleted by the second sweep that finds it, when its task has long started. */
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(LeftoverSweeper.class);

  private final TransferServer server;
  private @Nullable Path root;
  private Set<Path> previous = Set.of();

  LeftoverSweeper(TransferServer server) {
    this.server = server;
  }

  /** Sweeps until the thread is interrupted. */
  @Override
  public void run() {
    try {
      while (true) {
        Thread.sleep(INTERVAL);
        sweep();
      }
    } catch (InterruptedException _) {
      // The server has been closed.
    }
  }

  synchronized void sweep() throws InterruptedException {
    Set<Path> found = find();
    for (Path directory : found) {
      try {
        if (previous.contains(directory)) {
          delete(directory);
        }
      } catch (IOException | RuntimeFailure | RuntimeException e) {
        LOG.warn("cannot delete the unused files in {}; will retry: {}", directory, e.getMessage());
      }
    }
    previous = found;
  }

  /** Asks the engine only once, so that an idle node stays idle. */
  private Set<Path> find() {
    Set<Path> found = new HashSet<>();
    try {
      Path volumes = root != null ? root : server.volumes().root();
      try (DirectoryStream<Path> directories = Files.newDirectoryStream(volumes)) {
        for (Path directory : directories) {
          // Only a complete volume that has been bound has a stamp.
          if (isParked(directory)
              || (Files.exists(directory.resolve(RoundStore.LABELS))
                  && Files.exists(directory.resolve(VolumeLocator.STAMP_FILE)))) {
            found.add(directory);
          }
        }
      }
      root = volumes;
    } catch (IOException | DirectoryIteratorException | RuntimeFailure e) {
      LOG.debug("cannot list the directories of the volumes: {}", e.getMessage());
      root = null;
    }
    return found;
  }

  private static boolean isParked(Path directory) {
    return String.valueOf(directory.getFileName()).startsWith(VolumeStore.PARKED_PREFIX);
  }

  private void delete(Path directory) throws IOException, RuntimeFailure, InterruptedException {
    String name = String.valueOf(directory.getFileName());
    if (isParked(directory)) {
      server.withEngine(store -> new VolumeHandover(store).unpark(name));
    } else if (server.volumes().find(name).filter(it -> !it.incomplete()).isPresent()) {
      try (Sandbox sandbox = server.sandbox(directory, true, true)) {
        sandbox.deleteEntries(
            List.of(
                RoundStore.SIBLING,
                RoundStore.PROMOTED,
                RoundStore.COMMITTED,
                RoundDirectories.MIRROR_STATE));
      }
      // A switchover can have made the volume a standby copy again in the meantime.
      server.withEngine(_ -> {
        if (Files.exists(directory.resolve(VolumeLocator.STAMP_FILE))) {
          Files.deleteIfExists(directory.resolve(RoundStore.LABELS));
        }
      });
    }
  }
}
