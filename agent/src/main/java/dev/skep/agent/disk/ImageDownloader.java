package dev.skep.agent.disk;

import dev.skep.agent.disk.DownloadPolicy.Failure;
import dev.skep.agent.runtime.Download;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Quantities;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Downloads images within the limits of the {@link DownloadPolicy}. Thread-safe. */
public final class ImageDownloader {
  /** Interval between measurements while a canceled download releases its space. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

  /** Maximum number of intervals to wait for the engine to delete partial layers. */
  private static final int MAX_DISCARD_CHECKS = 250;

  /** Maximum number of retries of a download that keeps sharing the disk with new downloads. */
  private static final int MAX_RETRIES = 3;

  private final NodeStorage storage;
  private final Optional<ImageStore> images;
  private final DownloadPolicy policy;
  private final DiskReclaimer reclaimer;
  private final AgentScheduler scheduler;

  /** The latest failure of each image that did not fit, by its name in the service spec. */
  private final Map<String, Failure> failures = new ConcurrentHashMap<>();

  private final Set<Attempt> running = ConcurrentHashMap.newKeySet();

  /** Serializes retries. New downloads do not take it, so a slow retry cannot delay them. */
  private final ReentrantLock retryLock = new ReentrantLock(true);

  private enum Outcome {
    DOWNLOADED,
    DOES_NOT_FIT,
    /** The space ran out while another image was being downloaded, which may be the cause. */
    CONTENDED
  }

  /** A download that is running, or whose partial layers are being deleted. */
  private static final class Attempt {
    final String image;
    volatile boolean contended;

    Attempt(String image) {
      this.image = image;
    }
  }

  public ImageDownloader(
      NodeStorage storage,
      Optional<ImageStore> images,
      DiskLimit limit,
      DiskReclaimer reclaimer,
      AgentScheduler scheduler) {
    this.storage = storage;
    this.images = images;
    this.policy = new DownloadPolicy(limit);
    this.reclaimer = reclaimer;
    this.scheduler = scheduler;
  }

  /** Returns the space for further images, or empty if the disk cannot be measured. */
  public Optional<ImageSpaceView> space() {
    return disk().map(policy::space);
  }

  /**
   * Downloads an image. If it does not fit, removes other images, and tries once more if that has
   * freed enough. Blocks.
   *
   * @throws RuntimeFailure.Rejected if the download fails, or the image does not fit
   */
  public void download(String image, Download download)
      throws RuntimeFailure, InterruptedException {
    Instant now = scheduler.now();
    failures.values().removeIf(it -> it.isOlderThan(DownloadPolicy.MAX_DELAY.multipliedBy(2), now));
    Optional<DiskUsage> disk = disk();
    if (disk.isEmpty()) {
      downloadUnmeasured(download);
    } else if (!fits(image, download, disk.get())) {
      reclaimer.makeRoomForImage();
      DiskUsage reclaimed = disk().orElse(disk.get());
      if (!fits(image, download, reclaimed)) {
        throw doesNotFit(image, reclaimed);
      }
    }
  }

  private void downloadUnmeasured(Download download) throws RuntimeFailure, InterruptedException {
    try {
      download.run();
    } catch (RuntimeFailure.Rejected e) {
      if (!ConfigErrorClassifier.isOutOfSpace(e.message())) {
        throw e;
      }
      reclaimer.makeRoomForImage();
      download.run();
    }
  }

  /** Returns false if the image does not fit, or is known not to fit. */
  private boolean fits(String image, Download download, DiskUsage disk)
      throws RuntimeFailure, InterruptedException {
    Outcome outcome = attempt(image, download, disk, false);
    for (int retry = 1; outcome == Outcome.CONTENDED; retry++) {
      retryLock.lockInterruptibly();
      try {
        // The other canceled downloads must first release their space.
        for (int i = 0; i < 2 * MAX_DISCARD_CHECKS && !others(image).isEmpty(); i++) {
          Thread.sleep(CHECK_INTERVAL);
        }
        outcome = attempt(image, download, disk().orElse(disk), retry == MAX_RETRIES);
      } finally {
        retryLock.unlock();
      }
    }
    return outcome == Outcome.DOWNLOADED;
  }

  /** Concurrent downloads of one image share their layers, so they do not compete for space. */
  private List<Attempt> others(String image) {
    return running.stream().filter(other -> !other.image.equals(image)).toList();
  }

  /** Marks the other downloads too, because they can notice the lack of space after this one. */
  private boolean markContended(Attempt attempt) {
    List<Attempt> others = others(attempt.image);
    others.forEach(other -> other.contended = true);
    return attempt.contended || !others.isEmpty();
  }

  private Outcome attempt(String image, Download download, DiskUsage disk, boolean last)
      throws RuntimeFailure, InterruptedException {
    @Nullable Failure previous = failures.get(image);
    if (previous != null && !policy.mayRetry(previous, disk, scheduler.now())) {
      return Outcome.DOES_NOT_FIT;
    }
    if (policy.isFull(disk)) {
      boolean contended = !others(image).isEmpty() || disk().filter(policy::isFull).isEmpty();
      return contended && !last ? Outcome.CONTENDED : Outcome.DOES_NOT_FIT;
    }
    Attempt attempt = new Attempt(image);
    running.add(attempt);
    try {
      return transfer(attempt, download, disk, previous, last);
    } finally {
      running.remove(attempt);
    }
  }

  private Outcome transfer(
      Attempt attempt, Download download, DiskUsage disk, @Nullable Failure previous, boolean last)
      throws RuntimeFailure, InterruptedException {
    String cause = "";
    AtomicReference<Duration> interval = new AtomicReference<>(policy.checkInterval(disk));
    BooleanSupplier diskFull =
        () -> {
          Optional<DiskUsage> current = disk();
          current.map(policy::checkInterval).ifPresent(interval::set);
          return current.filter(policy::isFull).isPresent();
        };
    try {
      if (download.runUntil(diskFull, () -> Objects.requireNonNull(interval.get()))) {
        failures.remove(attempt.image);
        return Outcome.DOWNLOADED;
      }
    } catch (RuntimeFailure.Rejected e) {
      if (!ConfigErrorClassifier.isOutOfSpace(e.message())) {
        throw e;
      }
      cause = e.message();
    }
    boolean retry = markContended(attempt) && !last;
    if (!retry) {
      // Concurrent downloads of an image have the same previous failure, so they count once.
      failures.put(attempt.image, Failure.after(previous, disk, scheduler.now(), cause));
    }
    // A download that failed on its own has left nothing, and other pulls may still be running.
    if (cause.isEmpty()) {
      discardPartialLayers(disk);
    }
    return retry ? Outcome.CONTENDED : Outcome.DOES_NOT_FIT;
  }

  /** The engine notices a cancellation late, so one request may not release everything. */
  private void discardPartialLayers(DiskUsage before) throws RuntimeFailure, InterruptedException {
    for (int i = 0; i < MAX_DISCARD_CHECKS; i++) {
      if (i % 50 == 0 && images.isPresent()) {
        images.get().discardPartialDownloads();
      }
      if (disk().filter(now -> policy.hasClearlyMore(before, now)).isEmpty()) {
        return;
      }
      Thread.sleep(CHECK_INTERVAL);
    }
  }

  private RuntimeFailure.Rejected doesNotFit(String image, DiskUsage disk) {
    @Nullable Failure failure = policy.isFull(disk) ? null : failures.get(image);
    return new RuntimeFailure.Rejected(
        "image %s does not fit on the node's disk, which has %s free; free space or use a smaller image; the node tries again when more space is free%s%s"
            .formatted(
                ImageName.of(image).displayName(),
                disk.inodesPercent() > disk.percent()
                    ? disk.freeInodes() + " inodes"
                    : Quantities.bytes(disk.free()),
                failure == null ? "" : ", or after " + failure.delay().toMinutes() + " min",
                failure == null || failure.cause().isEmpty() ? "" : ": " + failure.cause()));
  }

  private Optional<DiskUsage> disk() {
    return storage.disks().stream()
        .filter(disk -> disk.contents().contains(Content.IMAGES))
        .map(NodeStorage.Disk::usage)
        .findFirst();
  }
}
