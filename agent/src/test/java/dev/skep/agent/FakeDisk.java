package dev.skep.agent;

import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.runtime.LogStore;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.rest.NodeStatusView.Disk;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** A disk of 1,000 bytes that holds the images and archived logs of a {@link FaultyRuntime}. */
public final class FakeDisk implements NodeStorage, ImageStore, LogStore {
  private static final long SIZE = 1_000;
  private static final long IMAGE_BYTES = 100;

  final Set<String> images = new LinkedHashSet<>();
  final Set<String> deletedFromRegistry = new HashSet<>();
  final Set<Id> withAnonymousVolume = new HashSet<>();

  /** The tasks whose exit the engine could not record in its list of containers. */
  final Set<Id> listedAsRunning = new HashSet<>();

  /** The size of each task's writable layer. It counts while the container exists. */
  final Map<Id, Long> layerBytes = new HashMap<>();

  final Map<Id, Long> layerInodes = new HashMap<>();

  /** The tasks that mount the only volume. */
  final Set<Id> volumeUsers = new HashSet<>();

  String volumeName = "data";
  long foreignBytes;
  long volumeBytes;
  long captureBytes;
  long logBytes;
  long usedInodes;
  final AtomicInteger downloads = new AtomicInteger();

  /** Whether a download takes nearly all free space, and continues until it is canceled. */
  boolean oversized;

  /** Whether an oversized download stores its image before it is canceled. */
  boolean completesWhenCanceled;

  /** The layers of canceled downloads, which the containerd store keeps. */
  public volatile long partialBytes;

  private final FaultyRuntime runtime;
  private final Map<Id, String> imageOfTask = new HashMap<>();

  public FakeDisk(FaultyRuntime runtime) {
    this.runtime = runtime;
  }

  /** Stores a task's image. The download temporarily needs twice the image's size. */
  void pull(AssignedTask task) throws RuntimeFailure, InterruptedException {
    downloads.incrementAndGet();
    if (oversized) {
      if (completesWhenCanceled) {
        images.add(task.spec().container().image());
        runtime.missingImages.remove(task.spec().container().image());
      }
      partialBytes = usage().free() - 50;
      new CountDownLatch(1).await();
    }
    if (usage().free() < 2 * IMAGE_BYTES) {
      throw new RuntimeFailure.Rejected("write /var/lib/docker/tmp/blob: no space left on device");
    }
    images.add(task.spec().container().image());
    imageOfTask.put(task.id(), task.spec().container().image());
  }

  boolean deleteCapture(BooleanSupplier needsSpace) {
    boolean deletes = captureBytes > 0 && needsSpace.getAsBoolean();
    if (deletes) {
      captureBytes = 0;
    }
    return deletes;
  }

  private DiskUsage usage() {
    long used = foreignBytes + volumeBytes + logBytes + partialBytes + images.size() * IMAGE_BYTES;
    used += captureBytes + layerBytes.values().stream().mapToLong(Long::longValue).sum();
    return new DiskUsage(used, SIZE - used, usedInodes, 100 - usedInodes);
  }

  @Override
  public List<Disk> disks() {
    return List.of(new Disk(List.of(Content.values()), usage()));
  }

  @Override
  public List<StoredContainer> containers(boolean measure) throws RuntimeFailure {
    return runtime.list().stream()
        .sorted(Comparator.comparing(summary -> summary.handle().task()))
        .map(summary ->
            new StoredContainer(
                summary.handle(),
                imageOfTask.getOrDefault(summary.handle().task(), ""),
                summary.phase() == ContainerSummary.Phase.RUNNING
                    || listedAsRunning.contains(summary.handle().task()),
                withAnonymousVolume.contains(summary.handle().task()),
                layerBytes.getOrDefault(summary.handle().task(), 0L),
                0))
        .toList();
  }

  @Override
  public Footprints footprints() throws RuntimeFailure {
    return new Footprints(
        runtime.list().stream()
            .map(summary -> {
              Id task = summary.handle().task();
              return new TaskFootprint(
                  summary.handle(),
                  // The engine cannot record an exit on a full disk.
                  summary.phase() == ContainerSummary.Phase.RUNNING || usage().free() == 0,
                  new Size(
                      layerBytes.getOrDefault(task, 0L), layerInodes.getOrDefault(task, 0L), true),
                  Size.ZERO,
                  volumeUsers.contains(task) ? List.of(volumeName) : List.of());
            })
            .toList(),
        Map.of(volumeName, new Size(volumeBytes, 0, true)));
  }

  @Override
  public Map<String, Long> captureSizes() {
    return Map.of();
  }

  @Override
  public Map<String, Long> volumeSizes() {
    return Map.of("data", volumeBytes);
  }

  @Override
  public boolean isInRegistry(String name, StoredImage image, Optional<Bytes> credentials) {
    return !deletedFromRegistry.contains(name);
  }

  @Override
  public Optional<DiskUsage> disk() {
    return Optional.of(usage());
  }

  @Override
  public List<StoredImage> list() throws RuntimeFailure {
    List<String> used = containers(false).stream().map(StoredContainer::image).toList();
    return images.stream()
        .map(name -> new StoredImage(name, List.of(name), IMAGE_BYTES, used.contains(name)))
        .toList();
  }

  @Override
  public void remove(StoredImage image) {
    images.remove(image.id());
  }

  @Override
  public void discardPartialDownloads() {
    partialBytes = 0;
  }

  @Override
  public long sizeBytes() {
    return logBytes;
  }

  @Override
  public long free(long bytes) {
    long freed = Math.min(logBytes, 10);
    logBytes -= freed;
    return freed;
  }
}
