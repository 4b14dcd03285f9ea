package dev.skep.agent.images;

import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.ImageUsageRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes unused images that skep pulled, once the engine's disk usage exceeds a threshold. A
 * service may still need an older image for a rollback, so no image is removed without confirmation
 * from the managers.
 */
public final class ImageGarbageCollector {
  private static final Logger LOG = LoggerFactory.getLogger(ImageGarbageCollector.class);

  /**
   * Interval between periodic disk usage checks, which detect growth caused by container writes.
   * Disk usage is also checked after every pull.
   */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

  /**
   * Resolution of an image's last-used timestamp. It is coarse because every update is written to
   * disk.
   */
  private static final Duration LAST_USED_RESOLUTION = Duration.ofHours(1);

  private static final int DISABLED = 0;
  private static final long MEGABYTE = 1_000_000;

  private final ImageStore imageStore;
  private final PushedImageExpiry pushed;
  private final int thresholdPercent;
  private final AgentScheduler scheduler;
  private final Supplier<Collection<AssignedTask>> tasks;
  private final Runnable onStateChanged;
  private final Runnable onQueryPending;
  private final CoalescingTask checkAction;
  private final CoalescingTask cleanupAction;

  // The following fields are guarded by this object's monitor.
  private final Map<String, Instant> pulled = new TreeMap<>();
  private List<String> candidates = List.of();
  private Set<String> removable = Set.of();
  private boolean diskInaccessible;

  /**
   * Creates a collector, which stays inactive until {@link #start} is called.
   *
   * @param thresholdPercent the disk usage threshold in percent; 0 disables image removal
   * @param tasks supplies the tasks assigned to this node, including terminated ones
   * @param onStateChanged called when the result of {@link #pulled} changes
   * @param onQueryPending called when {@link #pollQuery} has a query to send
   */
  public ImageGarbageCollector(
      ImageStore imageStore,
      int thresholdPercent,
      AgentScheduler scheduler,
      Supplier<Collection<AssignedTask>> tasks,
      Runnable onStateChanged,
      Runnable onQueryPending) {
    this.imageStore = imageStore;
    this.pushed = new PushedImageExpiry(imageStore);
    this.thresholdPercent = thresholdPercent;
    this.scheduler = scheduler;
    this.tasks = tasks;
    this.onStateChanged = onStateChanged;
    this.onQueryPending = onQueryPending;
    this.checkAction = scheduler.coalescing(() -> runIgnoringFailure(this::checkDiskUsage));
    this.cleanupAction = scheduler.coalescing(() -> runIgnoringFailure(this::removeUnusedImages));
  }

  /**
   * Starts periodic disk usage checks and resumes tracking the images that the previous agent
   * process pulled.
   */
  public void start(Map<String, Instant> previouslyPulled) {
    synchronized (this) {
      pulled.putAll(previouslyPulled);
    }
    if (thresholdPercent != DISABLED) {
      scheduler.schedulePeriodically(CHECK_INTERVAL, checkAction::request);
    }
  }

  /**
   * Returns the last-used time of each image that skep pulled, keyed by the image name in the
   * service spec.
   */
  public synchronized Map<String, Instant> pulled() {
    return Map.copyOf(pulled);
  }

  /** Starts tracking a newly pulled image that was not already on the node. */
  public void pulled(String image) {
    synchronized (this) {
      pulled.put(image, scheduler.now());
    }
    onStateChanged.run();
    requestCheck();
  }

  /** Checks the images soon, and lets unused pushed images expire early. */
  public void onSpaceNeeded() {
    pushed.onSpaceNeeded(scheduler.now());
    requestCheck();
  }

  /** Checks the disk usage and the stored images soon. */
  private void requestCheck() {
    if (thresholdPercent != DISABLED) {
      checkAction.request();
    }
  }

  /** Returns and clears the pending image usage query, which the caller sends to the managers. */
  public synchronized Optional<ImageUsageRequest> pollQuery() {
    List<String> images = candidates;
    candidates = List.of();
    return images.isEmpty() ? Optional.empty() : Optional.of(new ImageUsageRequest(images));
  }

  /** Handles the managers' list of images that can be removed. */
  public void onUnusedImages(List<String> images) {
    synchronized (this) {
      removable = Set.copyOf(images);
    }
    cleanupAction.request();
  }

  private interface RuntimeOperation {
    void run() throws RuntimeFailure;
  }

  private void runIgnoringFailure(RuntimeOperation operation) {
    try {
      if (!scheduler.isStopped()) {
        operation.run();
      }
    } catch (RuntimeFailure e) {
      // The next periodic check will retry.
      LOG.debug("cannot inspect images: {}", e.message());
    }
  }

  private void checkDiskUsage() throws RuntimeFailure {
    untrackDeletedImages();
    Set<String> unused = unused();
    if (!unused.isEmpty() && disk().filter(this::exceedsThreshold).isEmpty()) {
      unused.clear();
    }
    unused.addAll(pushed.expired(scheduler.now()));
    if (!unused.isEmpty()) {
      synchronized (this) {
        // The number of images per query is limited, so list the least recently used first.
        candidates =
            unused.stream()
                .sorted(Comparator.comparing(image -> pulled.getOrDefault(image, Instant.MAX)))
                .limit(ImageUsageRequest.MAX_IMAGES)
                .toList();
      }
      onQueryPending.run();
    }
  }

  private Optional<DiskUsage> disk() throws RuntimeFailure {
    Optional<DiskUsage> disk = imageStore.disk();
    boolean shouldWarn;
    synchronized (this) {
      shouldWarn = disk.isEmpty() && !diskInaccessible;
      diskInaccessible = disk.isEmpty();
    }
    if (shouldWarn) {
      LOG.warn(
          "cannot remove unused images: the engine's image directory is not accessible to skepd");
    }
    return disk;
  }

  /** Stops tracking images that were removed outside skep. */
  private void untrackDeletedImages() throws RuntimeFailure {
    // Read the tracked images before listing the engine's images, so that a concurrent pull is not
    // mistaken for a removal.
    Set<String> known = pulled().keySet();
    Set<String> deleted =
        known.isEmpty() ? known : ImageGcPlan.findDeleted(known, imageStore.list());
    if (!deleted.isEmpty()) {
      synchronized (this) {
        pulled.keySet().removeAll(deleted);
      }
      onStateChanged.run();
    }
  }

  private boolean exceedsThreshold(DiskUsage disk) {
    return disk.bytesOverLimit(thresholdPercent) > 0;
  }

  /**
   * Returns the pulled images that no local task uses, and updates the last-used time of the
   * others.
   */
  private Set<String> unused() {
    Set<String> used =
        tasks.get().stream()
            .map(task -> imageIdentity(task.spec().container().image()))
            .collect(Collectors.toSet());
    Instant now = scheduler.now();
    boolean changed = false;
    Set<String> unused;
    synchronized (this) {
      for (Map.Entry<String, Instant> image : pulled.entrySet()) {
        if (used.contains(imageIdentity(image.getKey()))
            && image.getValue().plus(LAST_USED_RESOLUTION).isBefore(now)) {
          image.setValue(now);
          changed = true;
        }
      }
      unused = new TreeSet<>(pulled.keySet());
    }
    unused.removeIf(image -> used.contains(imageIdentity(image)));
    if (changed) {
      onStateChanged.run();
    }
    return unused;
  }

  private static String imageIdentity(String image) {
    return ImageName.of(image).normalized();
  }

  private void removeUnusedImages() throws RuntimeFailure {
    Set<String> deletable = unused();
    Set<String> confirmed;
    synchronized (this) {
      confirmed = removable;
      removable = Set.of();
    }
    pushed.remove(confirmed, scheduler.now());
    deletable.retainAll(confirmed);
    Optional<DiskUsage> before = disk().filter(this::exceedsThreshold);
    if (deletable.isEmpty() || before.isEmpty()) {
      return;
    }
    ImageGcPlan plan =
        ImageGcPlan.of(
            pulled(), deletable, imageStore.list(), before.get().bytesOverLimit(thresholdPercent));
    List<String> removed = new ArrayList<>();
    for (StoredImage image : plan.toRemove()) {
      try {
        imageStore.remove(image);
        removed.add(image.names().getFirst());
      } catch (RuntimeFailure.Rejected e) {
        LOG.info("cannot remove image {}: {}", image.names().getFirst(), e.message());
      }
    }
    untrackDeletedImages();
    if (!removed.isEmpty()) {
      logRemoval(removed, before.get(), imageStore.disk().orElse(before.get()));
    }
  }

  private static void logRemoval(List<String> removed, DiskUsage before, DiskUsage after) {
    LOG.info(
        "engine disk usage was {}%: removed {} unused images and freed {} MB, usage is now {}%: {}",
        before.percent(),
        removed.size(),
        Math.max(0, before.used() - after.used()) / MEGABYTE,
        after.percent(),
        String.join(", ", removed));
  }
}
