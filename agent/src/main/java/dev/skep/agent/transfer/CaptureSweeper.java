package dev.skep.agent.transfer;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.wire.agent.AssignedVolume;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the captures that the leader's instructions no longer name. It has a thread only while
 * the node has captures.
 */
final class CaptureSweeper implements AutoCloseable {
  /** A request can overtake the instructions that name its capture, but not by this much. */
  static final Duration GRACE_PERIOD = Duration.ofSeconds(15);

  private static final Duration INTERVAL = Duration.ofSeconds(3);

  private static final Logger LOG = LoggerFactory.getLogger(CaptureSweeper.class);

  private final TransferServer server;
  private final Map<CaptureDirectory, Entry> known = new ConcurrentHashMap<>();
  private @Nullable Supplier<List<AssignedVolume>> instructions;
  private @Nullable Thread thread;
  private volatile boolean scanned;
  private boolean failing;

  /**
   * A capture that may exist.
   *
   * @param wantedAt when it was last requested or named, in nanoseconds of the monotonic clock
   */
  private record Entry(String volume, CapturePurpose purpose, long wantedAt) {}

  CaptureSweeper(TransferServer server) {
    this.server = server;
  }

  /** Starts sweeping, including the captures of a previous daemon. */
  synchronized void start(Supplier<List<AssignedVolume>> assigned) {
    instructions = assigned;
    wake();
  }

  /** Keeps a capture for at least the grace period. */
  synchronized void keep(CaptureDirectory capture, String volume, CapturePurpose purpose) {
    known.put(capture, new Entry(volume, purpose, System.nanoTime()));
    wake();
  }

  private void wake() {
    if (thread == null && instructions != null) {
      // The programs that delete a capture end with their thread.
      thread = Thread.ofPlatform().daemon().name("skep-capture-sweeper").start(this::run);
    }
  }

  private void run() {
    try {
      for (var assigned = next(); assigned != null; assigned = next()) {
        Thread.sleep(INTERVAL);
        sweep(assigned.get(), System.nanoTime());
      }
    } catch (InterruptedException _) {
      // The server has been closed.
    }
  }

  private synchronized @Nullable Supplier<List<AssignedVolume>> next() {
    if (scanned && known.isEmpty()) {
      thread = null;
      return null;
    }
    return instructions;
  }

  /** Deletes the captures whose grace period has ended at a time of the monotonic clock. */
  void sweep(List<AssignedVolume> assigned, long now) throws InterruptedException {
    @Nullable Exception failure = null;
    try {
      scan(now);
    } catch (RuntimeFailure _) {
      // The agent reports an engine that is unavailable.
    } catch (IOException | RuntimeException e) {
      failure = e;
    }
    for (var item : Map.copyOf(known).entrySet()) {
      Entry entry = item.getValue();
      try {
        if (isNamed(entry, assigned)) {
          known.replace(item.getKey(), entry, new Entry(entry.volume(), entry.purpose(), now));
        } else if (now - entry.wantedAt() > GRACE_PERIOD.toNanos()) {
          delete(item.getKey(), entry);
        }
      } catch (IOException | RuntimeException e) {
        failure = e;
      }
    }
    if (failure != null && !failing) {
      LOG.warn("cannot delete the unused captures of volumes; will retry: {}", failure.toString());
    }
    failing = failure != null;
  }

  private static boolean isNamed(Entry entry, List<AssignedVolume> assigned) {
    return assigned.stream()
        .anyMatch(
            it -> it.name().equals(entry.volume()) && it.captures().contains(entry.purpose()));
  }

  private void scan(long now) throws IOException, RuntimeFailure {
    if (scanned) {
      return;
    }
    Path root = server.volumes().root();
    if (Files.isReadable(root)) {
      try (DirectoryStream<Path> volumes = Files.newDirectoryStream(root)) {
        for (Path volume : volumes) {
          for (CapturePurpose purpose : CapturePurpose.values()) {
            CaptureDirectory capture = CaptureDirectory.of(volume.resolve("_data"), purpose);
            if (Files.exists(capture.path())) {
              known.putIfAbsent(
                  capture, new Entry(String.valueOf(volume.getFileName()), purpose, now));
            }
          }
        }
      }
    }
    scanned = true;
  }

  private void delete(CaptureDirectory capture, Entry entry)
      throws IOException, InterruptedException {
    try (CaptureLocks.Lock lock = server.captureLocks().tryWrite(capture)) {
      // A request renews the entry before it releases its lock.
      if (lock != null && entry.equals(known.get(capture))) {
        capture.delete(server);
        known.remove(capture);
      }
    }
  }

  @Override
  public synchronized void close() {
    instructions = null;
    if (thread != null) {
      thread.interrupt();
    }
  }
}
