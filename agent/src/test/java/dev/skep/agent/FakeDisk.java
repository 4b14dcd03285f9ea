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

/** A disk of 1,000 bytes that holds the images and archived logs of a {@link FaultyRuntime}. */
final class FakeDisk implements NodeStorage, ImageStore, LogStore {
  private static final long SIZE = 1_000;
  private static final long IMAGE_BYTES = 100;

  final Set<String> images = new LinkedHashSet<>();
  final Set<String> deletedFromRegistry = new HashSet<>();
  final Set<Id> withAnonymousVolume = new HashSet<>();
  long volumeBytes;
  long logBytes;
  long usedInodes;

  private final FaultyRuntime runtime;
  private final Map<Id, String> imageOfTask = new HashMap<>();

  FakeDisk(FaultyRuntime runtime) {
    this.runtime = runtime;
  }

  /** Stores a task's image. The download temporarily needs twice the image's size. */
  void pull(AssignedTask task) throws RuntimeFailure {
    if (usage().free() < 2 * IMAGE_BYTES) {
      throw new RuntimeFailure.Rejected("write /var/lib/docker/tmp/blob: no space left on device");
    }
    images.add(task.spec().container().image());
    imageOfTask.put(task.id(), task.spec().container().image());
  }

  private DiskUsage usage() {
    long used = volumeBytes + logBytes + images.size() * IMAGE_BYTES;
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
                summary.phase() == ContainerSummary.Phase.RUNNING,
                withAnonymousVolume.contains(summary.handle().task()),
                0,
                0))
        .toList();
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
