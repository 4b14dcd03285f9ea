package dev.skep.agent.transfer;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a node's {@link SpareFiles} without the managers. It begins with the files that cost the
 * least to write again. {@link RoundStore} decides which directories of a copy are spare.
 */
final class SpareFileCleaner implements SpareFiles {
  /** Maximum time for which a caller waits, and for which a capture's users delay the others. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(SpareFileCleaner.class);

  private final TransferServer server;
  private final ReentrantLock lock = new ReentrantLock();

  /** Counts the start and the end of each deletion, so it is odd while one is in progress. */
  private final AtomicLong progress = new AtomicLong();

  private interface Deletion {
    void run() throws IOException, InterruptedException;
  }

  private interface Step {
    void apply(Path volume) throws IOException, RuntimeFailure, InterruptedException;
  }

  SpareFileCleaner(TransferServer server) {
    this.server = server;
  }

  @Override
  public boolean delete(BooleanSupplier needsSpace) {
    long before = progress.get();
    // The programs that delete the files end with their thread.
    Thread thread =
        Thread.ofPlatform().daemon().name("skep-spare-files").start(() -> run(needsSpace));
    try {
      thread.join(TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return progress.get() != before || before % 2 == 1;
  }

  private void run(BooleanSupplier needsSpace) {
    try {
      if (lock.tryLock(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        try {
          deleteWhile(needsSpace);
        } finally {
          lock.unlock();
        }
      }
    } catch (IOException | RuntimeFailure | InterruptedException | RuntimeException e) {
      LOG.warn("cannot list the volumes to free disk space: {}", e.getMessage());
    }
  }

  private void deleteWhile(BooleanSupplier needsSpace)
      throws IOException, RuntimeFailure, InterruptedException {
    List<Path> volumes;
    try (Stream<Path> entries = Files.list(server.volumes().root())) {
      volumes = entries.sorted().toList();
    }
    List<Step> steps =
        List.of(
            volume -> deleteFromCopy(volume, RoundStore.Spare.SIBLING),
            volume -> deleteCapture(volume, CapturePurpose.STANDBY),
            volume -> deleteCapture(volume, CapturePurpose.BACKUP),
            volume -> deleteFromCopy(volume, RoundStore.Spare.UNFINISHED_DATA));
    for (Step step : steps) {
      for (Path volume : volumes) {
        try {
          if (needsSpace.getAsBoolean()) {
            step.apply(volume);
          }
        } catch (IOException | RuntimeFailure | RuntimeException e) {
          LOG.warn("cannot free disk space in {}: {}", volume, e.getMessage());
        }
      }
    }
  }

  /** restic holds no lock, but a backup checks its capture after restic has read it. */
  private void deleteCapture(Path volume, CapturePurpose purpose)
      throws IOException, InterruptedException {
    CaptureDirectory capture = CaptureDirectory.of(volume.resolve("_data"), purpose);
    if (!Files.exists(capture.path())) {
      return;
    }
    long start = System.nanoTime();
    LocalMirror.Cancellation timeout =
        () -> {
          if (System.nanoTime() - start > TIMEOUT.toNanos()) {
            throw new IOException("its capture is still in use");
          }
        };
    try (CaptureLocks.Lock _ = server.captureLocks().write(capture, () -> {}, timeout)) {
      perform(() -> capture.delete(server));
      LOG.warn("deleted the capture {} to free disk space", capture.path());
    }
  }

  private void deleteFromCopy(Path volume, RoundStore.Spare part)
      throws IOException, RuntimeFailure, InterruptedException {
    // The first checks spare the engine, and the passes into copies that have nothing to delete.
    if (!Files.exists(volume.resolve(part.evidence())) || findSpare(volume, part).isEmpty()) {
      return;
    }
    String name = String.valueOf(volume.getFileName());
    Writer self = new Writer(new CountDownLatch(1));
    try {
      for (CopyWriter other = server.writers().putIfAbsent(name, self);
          other != null;
          other = server.writers().putIfAbsent(name, self)) {
        other.abort();
        other.awaitEnd();
      }
      Optional<RoundStore> rounds = findSpare(volume, part);
      if (rounds.isPresent() && rounds.get().canDelete(part)) {
        perform(() -> rounds.get().delete(part));
        LOG.warn("deleted the spare files of the copy of volume {} to free disk space", name);
      }
    } finally {
      server.writers().remove(name, self);
      self.ended().countDown();
    }
  }

  /** Returns the rounds of an incomplete copy, if its records mark a directory as spare. */
  private Optional<RoundStore> findSpare(Path volume, RoundStore.Spare part)
      throws IOException, RuntimeFailure {
    Optional<StoredVolume> copy =
        server
            .volumes()
            .find(String.valueOf(volume.getFileName()))
            .filter(it -> it.isMovable() && it.incomplete());
    if (copy.isEmpty()) {
      return Optional.empty();
    }
    RoundStore rounds =
        new RoundStore(
            Path.of(copy.get().mountpoint()),
            copy.get().copy(),
            new RoundDirectories(server, server.budget(volume), () -> {}));
    return rounds.isSpare(part) ? Optional.of(rounds) : Optional.empty();
  }

  /** A deletion that fails does not count, because it would delay every eviction. */
  private void perform(Deletion deletion) throws IOException, InterruptedException {
    long change = -1;
    progress.incrementAndGet();
    try {
      deletion.run();
      change = 1;
    } finally {
      progress.addAndGet(change);
    }
  }

  /** Makes the requests for a copy wait until the deletion has ended. */
  private record Writer(CountDownLatch ended) implements CopyWriter {
    @Override
    public long token() {
      return Long.MIN_VALUE;
    }

    @Override
    public void abort() {
      // The node needs the space more than the request needs to start.
    }

    @Override
    public void awaitEnd() throws InterruptedException {
      ended.await();
    }
  }
}
