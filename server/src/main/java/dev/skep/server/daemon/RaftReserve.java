package dev.skep.server.daemon;

import dev.skep.net.netlink.FileSystemCalls;
import dev.skep.net.netlink.KernelException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reserves disk space for a manager's Raft log with a file, which it deletes when other data is
 * about to fill the disk. The manager then stays in the quorum while space is being freed.
 */
final class RaftReserve implements AutoCloseable {
  /** Size of the file. It is twice the free space below which the store stops writing. */
  static final long BYTES = 80L << 20;

  /** Free space below which the file is deleted, shortly before the store would stop writing. */
  static final long RELEASE_BELOW_BYTES = 56L << 20;

  /** Free space that is required to create the file, so that it is not released immediately. */
  static final long CREATE_ABOVE_BYTES = BYTES + 2 * RELEASE_BELOW_BYTES;

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  /** Maximum number of checks for which an eviction delays the release, which is one minute. */
  static final int MAX_DELAYED_CHECKS = 120;

  private static final Logger LOG = LoggerFactory.getLogger(RaftReserve.class);

  private final Path store;
  private final Path file;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofVirtual().name("skep-raft-reserve").factory());
  private final BooleanSupplier evictionPending;
  private int delayedChecks;
  private boolean failed;

  /**
   * Creates an inactive reserve.
   *
   * @param store the store's directory, which exists only while the node is a manager
   * @param evictionPending returns whether a task may still be filling the disk, and would use up
   *     the released space
   */
  RaftReserve(Path store, BooleanSupplier evictionPending) {
    this.evictionPending = evictionPending;
    this.store = store;
    this.file = store.resolveSibling("raft-reserve");
  }

  /** Starts checking the free space. */
  void start() {
    executor.scheduleWithFixedDelay(
        () -> update(store.toFile().getUsableSpace()),
        0,
        CHECK_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  /** Creates or deletes the file, given the free space of the store's disk in bytes. */
  void update(long freeBytes) {
    if (freeBytes >= RELEASE_BELOW_BYTES) {
      delayedChecks = 0;
    } else if (delayedChecks < MAX_DELAYED_CHECKS && evictionPending.getAsBoolean()) {
      delayedChecks++;
      return;
    }
    try {
      if (!Files.isDirectory(store)) {
        Files.deleteIfExists(file);
      } else if (freeBytes < RELEASE_BELOW_BYTES && Files.deleteIfExists(file)) {
        LOG.warn(
            "the disk that holds {} is nearly full; released the {} MiB that were reserved for the Raft log",
            store,
            BYTES >> 20);
      } else if (freeBytes > CREATE_ABOVE_BYTES && file.toFile().length() < BYTES) {
        FileSystemCalls.allocate(file.toString(), BYTES);
      }
    } catch (IOException | KernelException e) {
      if (!failed) {
        LOG.warn("cannot reserve disk space for the Raft log: {}", e.getMessage());
      }
      failed = true;
    }
  }

  /** Stops checking. The file is kept, so that a manager can start on a disk that has filled up. */
  @Override
  public void close() {
    executor.shutdownNow();
  }
}
