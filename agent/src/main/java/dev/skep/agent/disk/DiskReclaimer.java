package dev.skep.agent.disk;

import dev.skep.agent.files.PayloadStore;
import dev.skep.agent.images.ImageGcPlan;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.NodeStorage.StoredContainer;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Bytes;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.value.ImageName;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees disk space without the managers. It removes the {@link SpareFiles}, the images that their
 * registries have, the containers of ended tasks, and finally archived logs. It never removes a
 * volume. Thread-safe.
 */
public final class DiskReclaimer {
  /** Time for which a registry is not queried again about an image that it did not confirm. */
  private static final Duration REGISTRY_RETRY_DELAY = Duration.ofMinutes(2);

  /** Number of bytes of archived logs to delete between measurements. */
  private static final long LOG_STEP_BYTES = 4L << 20;

  /** Free space that suffices to archive the end of a log. */
  private static final long ARCHIVE_BYTES = 1L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(DiskReclaimer.class);

  private final ContainerRuntime runtime;
  private final NodeStorage storage;
  private final SpareFiles spareFiles;
  private final DiskLimit limit;
  private final AgentScheduler scheduler;
  private final Supplier<ReclaimRules> rules;
  private final PayloadStore payloads;
  private final Runnable onReclaimed;
  private final ReentrantLock lock = new ReentrantLock();

  /** The time at which a registry did not confirm an image, by image ID. */
  private final Map<String, Instant> unconfirmed = new ConcurrentHashMap<>();

  /**
   * Creates a reclaimer.
   *
   * @param rules supplies the rules for the node's current tasks
   * @param payloads holds the registry credentials of those tasks
   * @param onReclaimed called after each attempt, which can leave further images unused
   */
  public DiskReclaimer(
      ContainerRuntime runtime,
      NodeStorage storage,
      SpareFiles spareFiles,
      DiskLimit limit,
      AgentScheduler scheduler,
      Supplier<ReclaimRules> rules,
      PayloadStore payloads,
      Runnable onReclaimed) {
    this.runtime = runtime;
    this.storage = storage;
    this.spareFiles = spareFiles;
    this.limit = limit;
    this.scheduler = scheduler;
    this.rules = rules;
    this.payloads = payloads;
    this.onReclaimed = onReclaimed;
  }

  /**
   * Frees space until the disks are well below the limit, or nothing more can be removed. Blocks.
   */
  public void reclaim() {
    // A copy may fill the disk up to the limit, so an earlier deletion would repeat in each round.
    if (DiskLimit.hasReached(storage.disks(), Content.VOLUMES, limit.percent())) {
      spareFiles.delete(() ->
          DiskLimit.hasReached(storage.disks(), Content.VOLUMES, limit.recoveryPercent() + 1));
    }
    lock.lock();
    try {
      reclaimFromEngine(content -> limit.isAboveTarget(storage.disks(), content));
    } finally {
      lock.unlock();
    }
    // Logs cannot be restored, so delete only as many as it takes to end the pressure.
    runtime
        .archivedLogs()
        .ifPresent(logs -> {
          long total = 0;
          long freed = 1;
          while (freed > 0) {
            long expendable = limit.expendableLogBytes(storage.disks(), logs.sizeBytes());
            freed = expendable == 0 ? 0 : logs.free(Math.min(LOG_STEP_BYTES, expendable));
            total += freed;
          }
          if (total > 0) {
            LOG.info("deleted {} bytes of archived logs to free disk space", total);
          }
        });
  }

  /**
   * Removes all removable images after a download has failed for lack of space, because its size is
   * unknown. Blocks.
   */
  void makeRoomForImage() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      reclaimFromEngine(content -> content == Content.IMAGES);
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether an image was recently kept because its registry did not confirm it. */
  boolean isUnconfirmed(StoredImage image) {
    return unconfirmed.containsKey(image.id());
  }

  /**
   * Returns the result of {@link NodeStorage#containers}, after inspecting the running containers
   * of ended tasks. The engine keeps listing a container as running if it exited on a full disk.
   */
  List<StoredContainer> containers(boolean measure) throws RuntimeFailure {
    List<StoredContainer> listed = storage.containers(measure);
    ReclaimRules current = rules.get();
    List<StoredContainer> containers = new ArrayList<>();
    for (StoredContainer container : listed) {
      @Nullable ContainerHandle handle = container.task();
      boolean exited =
          handle != null
              && container.running()
              && current.hasEnded(handle.task())
              && runtime.observe(handle) instanceof ObservedContainer.Exited;
      containers.add(exited ? container.asStopped() : container);
    }
    return containers;
  }

  private void reclaimFromEngine(Predicate<Content> needsSpace) {
    Instant now = scheduler.now();
    unconfirmed
        .values()
        .removeIf(at -> Duration.between(at, now).abs().compareTo(REGISTRY_RETRY_DELAY) >= 0);
    try {
      removeImages(needsSpace);
      boolean cannotArchive = cannotArchive();
      List<StoredContainer> containers = containers(cannotArchive);
      ReclaimRules current = rules.get();
      Set<String> removableImages =
          images().stream()
              .filter(image -> current.whyKept(image, containers).isEmpty())
              .map(StoredImage::id)
              .collect(Collectors.toSet());
      for (StoredContainer container : containers) {
        boolean holdsImage = removableImages.contains(container.image());
        boolean freesSpace =
            holdsImage || container.bytes() + container.logBytes() >= ARCHIVE_BYTES;
        if (!scheduler.isStopped()
            && current.whyKept(container).isEmpty()
            && (!cannotArchive || freesSpace)
            && (needsSpace.test(Content.CONTAINERS)
                || (holdsImage && needsSpace.test(Content.IMAGES)))) {
          removeContainer(Objects.requireNonNull(container.task()), current);
          if (holdsImage) {
            removeImages(needsSpace);
          }
        }
      }
    } catch (RuntimeFailure e) {
      // The attempt is repeated while the pressure lasts.
      LOG.warn("cannot free disk space: {}", e.message());
    }
    onReclaimed.run();
  }

  /** Returns whether a log is lost unless the removal of its container frees space for it. */
  private boolean cannotArchive() {
    return storage.disks().stream()
        .filter(disk -> disk.contents().contains(Content.STATE))
        .map(NodeStorage.Disk::usage)
        .anyMatch(usage -> usage.percent() == 100 && usage.free() < ARCHIVE_BYTES);
  }

  private void removeContainer(ContainerHandle handle, ReclaimRules current) throws RuntimeFailure {
    try {
      runtime.reclaim(
          handle, Objects.requireNonNull(current.statuses().get(handle.task())).error(), false);
      LOG.info("removed stopped container {} to free disk space", handle.name());
    } catch (RuntimeFailure.Rejected e) {
      LOG.info("cannot remove container {}: {}", handle.name(), e.message());
    }
  }

  private List<StoredImage> images() throws RuntimeFailure {
    Optional<ImageStore> store = runtime.images();
    return store.isEmpty() ? List.of() : store.get().list();
  }

  private void removeImages(Predicate<Content> needsSpace) throws RuntimeFailure {
    // The listed images show whether a container uses them.
    for (StoredImage image : rules.get().removable(images(), List.of())) {
      if (scheduler.isStopped() || !needsSpace.test(Content.IMAGES)) {
        return;
      }
      // A task can be assigned while the registry is being queried.
      if (isInRegistry(image) && rules.get().whyKept(image, List.of()).isEmpty()) {
        try {
          runtime.images().orElseThrow().remove(image);
          LOG.info("removed image {} to free disk space", image.names().getFirst());
        } catch (RuntimeFailure.Rejected e) {
          LOG.info("cannot remove image {}: {}", image.names().getFirst(), e.message());
        }
      }
    }
  }

  /** A registry may have deleted the image or moved its tag, and a rollback may still need it. */
  private boolean isInRegistry(StoredImage image) {
    if (isUnconfirmed(image)) {
      return false;
    }
    ReclaimRules current = rules.get();
    boolean found =
        current.pulled().keySet().stream()
            .filter(name -> ImageGcPlan.refersTo(name, image))
            .allMatch(
                name -> logins(name, current).anyMatch(login -> resolves(name, image, login)));
    if (!found) {
      unconfirmed.put(image.id(), scheduler.now());
      LOG.info(
          "keeping image {}, because its registry did not confirm that it has it",
          image.names().getFirst());
    }
    return found;
  }

  /** Returns the credentials of the tasks that use the same repository, and then the host's. */
  private Stream<Optional<Bytes>> logins(String name, ReclaimRules current) {
    String repository = ImageName.of(name).familiar().repository();
    Stream<Optional<Bytes>> ofTasks =
        current.tasks().stream()
            .filter(task ->
                ImageName.of(task.spec().container().image())
                    .familiar()
                    .repository()
                    .equals(repository))
            .flatMap(task -> payloads.credentialsFor(task).stream())
            .map(login -> Optional.of(login.header()));
    return Stream.concat(ofTasks, Stream.of(Optional.<Bytes>empty())).distinct();
  }

  private boolean resolves(String name, StoredImage image, Optional<Bytes> login) {
    try {
      return storage.isInRegistry(name, image, login);
    } catch (RuntimeFailure e) {
      LOG.debug("cannot find image {} in its registry: {}", name, e.message());
      return false;
    }
  }
}
