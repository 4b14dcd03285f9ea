package dev.skep.agent;

import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.NodeStorage.Disk;
import dev.skep.agent.runtime.NodeStorage.Footprints;
import dev.skep.agent.runtime.NodeStorage.Size;
import dev.skep.agent.runtime.NodeStorage.TaskFootprint;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.Volume;
import dev.skep.api.value.Quantities;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which task has filled a disk. Only growth counts, so that a large task is not blamed for
 * the writes of its neighbor or of the host.
 *
 * <p>The baseline is the latest measurement since which the disk or the tasks have grown
 * substantially. A task is evicted if the tasks together caused most of that growth, and it is one
 * of the largest contributors.
 */
record EvictionPolicy(DiskLimit limit) {
  /** The hard threshold is 2% of a disk, up to this number of free bytes. */
  private static final long MAX_THRESHOLD_BYTES = 1L << 30;

  /** The hard threshold of the data directory, just above the release of the Raft reserve. */
  private static final long STATE_THRESHOLD_BYTES = 64L << 20;

  /** The free space below which a manager's store stops writing. */
  private static final long STORE_ALARM_BYTES = 40L << 20;

  /** A disk fills fast if it would be full within this time. An eviction takes a few seconds. */
  private static final Duration FILL_HORIZON = Duration.ofSeconds(8);

  /** Growth is substantial at 5% of a disk, but a database needs this much for routine work. */
  private static final long MIN_GROWTH_BYTES = 128L << 20;

  /** The free space with which a manager has recreated its Raft reserve. */
  private static final long ROOM_BYTES = 200L << 20;

  /** Earlier growth of a volume does not count, because data normally accumulates there. */
  private static final Duration VOLUME_HORIZON = Duration.ofDays(1);

  /** Maximum age of the latest baseline. It is well within {@link #VOLUME_HORIZON}. */
  private static final Duration SAMPLE_INTERVAL = Duration.ofHours(6);

  /** A measurement of the disks and of the tasks' files. */
  record Sample(Instant at, List<Disk> disks, Footprints files) {}

  /**
   * A task to evict.
   *
   * @param disk the first content of the disk that the task has filled
   * @param removesContainer whether removing the container frees a useful part of the disk
   * @param inVolumes whether most of the growth is in volumes, so that the disk stays full
   * @param cause what the task did, such as {@code filled the disk for volumes by writing …}
   */
  record Victim(
      ContainerHandle task,
      Content disk,
      boolean removesContainer,
      boolean inVolumes,
      String cause) {}

  /** Returns whether a disk has reached the hard threshold. */
  boolean isCritical(Disk disk) {
    return Gauge.of(disk).anyMatch(this::isCritical);
  }

  private boolean isCritical(Gauge gauge) {
    // The threshold stays beyond a limit that is close to 100%.
    long threshold = gauge.capacity() * Math.min(4, 100 - limit.percent()) / 200;
    if (!gauge.inodes()) {
      threshold = Math.min(threshold, MAX_THRESHOLD_BYTES);
      if (gauge.holds(Content.STATE)) {
        threshold = Math.max(threshold, Math.min(STATE_THRESHOLD_BYTES, gauge.capacity() / 10));
      }
    }
    return gauge.capacity() - gauge.used() < threshold;
  }

  /** Returns whether a disk is at the limit, and at its recent rate would be full in seconds. */
  boolean fillsFast(Sample previous, Sample now) {
    return now.disks().stream()
        .flatMap(Gauge::of)
        .anyMatch(gauge -> fillsFast(gauge, gauge.growthSince(previous).orElse(0L), previous, now));
  }

  private boolean fillsFast(Gauge gauge, long growth, Sample previous, Sample now) {
    long room = gauge.capacity() - gauge.used();
    long alarm = Math.min(STORE_ALARM_BYTES, gauge.capacity() / 20);
    if (!gauge.inodes() && gauge.holds(Content.STATE) && room > alarm) {
      room -= alarm;
    }
    long millis = Duration.between(previous.at(), now.at()).toMillis();
    // A shorter interval would exaggerate a single write.
    return millis >= 0
        && 100 * gauge.used() >= limit.percent() * gauge.capacity()
        && (double) growth * FILL_HORIZON.toMillis() / Math.max(millis, 1_000) > room;
  }

  /** Returns whether a service that has filled a volume on a disk can run again. */
  boolean hasRoom(Disk disk) {
    long free = disk.usage().free();
    return limit.evaluate(List.of(disk), null).isEmpty()
        && free >= Math.min(ROOM_BYTES, (disk.usage().used() + free) / 5);
  }

  /** Returns whether a new baseline is needed, because a disk has changed by 1% or time passed. */
  static boolean isOutdated(List<Sample> history, List<Disk> disks, Instant now) {
    if (history.isEmpty()) {
      return true;
    }
    Sample last = history.getLast();
    return Duration.between(last.at(), now).abs().compareTo(SAMPLE_INTERVAL) >= 0
        || disks.stream()
            .flatMap(Gauge::of)
            .anyMatch(gauge ->
                gauge.growthSince(last).stream()
                    .noneMatch(growth -> Math.abs(growth) * 100 < gauge.capacity()));
  }

  /**
   * Returns the task to evict next, or empty if no disk is critical or no task is the cause.
   *
   * @param history the earlier measurements, oldest first
   * @param eligible excludes the tasks that must not be evicted; their growth still counts
   */
  Optional<Victim> select(List<Sample> history, Sample now, Predicate<TaskFootprint> eligible) {
    return now.disks().stream()
        .flatMap(Gauge::of)
        .filter(this::isCritical)
        .flatMap(gauge -> growth(gauge, history, now).victim(eligible).stream())
        .findFirst();
  }

  /**
   * Selects like {@link #select}, but does not wait for the hard threshold. The task's own writes
   * since the previous measurement must fill the disk fast, so that it is not blamed for a pull.
   */
  Optional<Victim> selectFastWriter(
      List<Sample> history, Sample previous, Sample now, Predicate<TaskFootprint> eligible) {
    return now.disks().stream()
        .flatMap(Gauge::of)
        .flatMap(gauge -> {
          long ofDisk = gauge.growthSince(previous).orElse(0L);
          Growth recent = new Growth(gauge, ofDisk, previous.files(), List.of(previous), now);
          return growth(gauge, history, now)
              .victim(eligible.and(task -> fillsFast(gauge, recent.of(task), previous, now)))
              .stream();
        })
        .findFirst();
  }

  private static Growth growth(Gauge gauge, List<Sample> history, Sample now) {
    for (int i = history.size() - 1; i >= 0; i--) {
      Optional<Long> ofDisk = gauge.growthSince(history.get(i));
      if (ofDisk.isPresent()) {
        List<Sample> since = history.subList(i, history.size());
        Growth growth = new Growth(gauge, ofDisk.get(), since.getFirst().files(), since, now);
        if (Math.max(ofDisk.get(), growth.ofTasks()) >= gauge.substantial()) {
          return growth;
        }
      }
    }
    // The disk was already full when the agent started. A container always starts empty.
    return new Growth(gauge, gauge.used(), Footprints.NONE, history, now);
  }

  /** The bytes or the inodes of a disk. */
  private record Gauge(Disk disk, boolean inodes) {
    static Stream<Gauge> of(Disk disk) {
      return Stream.of(new Gauge(disk, false), new Gauge(disk, true))
          .filter(gauge -> gauge.capacity() > 0);
    }

    long used() {
      return inodes ? disk.usage().usedInodes() : disk.usage().used();
    }

    long capacity() {
      return used() + (inodes ? disk.usage().freeInodes() : disk.usage().free());
    }

    long substantial() {
      return Math.max(capacity() / 20, inodes ? 1 : Math.min(MIN_GROWTH_BYTES, capacity() / 5));
    }

    boolean holds(Content content) {
      return disk.contents().contains(content);
    }

    Optional<Long> growthSince(Sample sample) {
      return sample.disks().stream()
          .filter(earlier -> earlier.contents().equals(disk.contents()))
          .findFirst()
          .map(earlier -> used() - new Gauge(earlier, inodes).used());
    }

    /** An incomplete size is a lower bound, so nothing is known about the growth since then. */
    long growth(Content content, Size before, Size after) {
      long growth = inodes ? after.inodes() - before.inodes() : after.bytes() - before.bytes();
      return holds(content) && before.complete() ? Math.max(0, growth) : 0;
    }

    String format(long amount) {
      return inodes ? amount + " files" : Quantities.bytes(amount);
    }
  }

  /**
   * The growth of a disk since a baseline.
   *
   * @param since the measurements from the baseline on, oldest first
   */
  private record Growth(
      Gauge gauge, long ofDisk, Footprints baseline, List<Sample> since, Sample now) {
    Optional<Victim> victim(Predicate<TaskFootprint> eligible) {
      List<TaskFootprint> tasks = now.files().tasks();
      long largest = tasks.stream().mapToLong(this::of).max().orElse(0);
      if (largest == 0 || 2 * ofTasks() < ofDisk) {
        return Optional.empty();
      }
      return tasks.stream()
          .filter(task -> 4 * of(task) >= largest)
          .filter(eligible)
          .max(Comparator.comparingLong(this::of).thenComparing(TaskFootprint::running))
          .map(this::toVictim);
    }

    long ofTasks() {
      List<TaskFootprint> tasks = now.files().tasks();
      return tasks.stream().mapToLong(task -> ofContainer(task, baseline)).sum()
          + tasks.stream()
              .flatMap(task -> task.volumes().stream())
              .distinct()
              .mapToLong(this::ofVolume)
              .sum();
    }

    private long of(TaskFootprint task) {
      return ofContainer(task, baseline) + task.volumes().stream().mapToLong(this::ofVolume).sum();
    }

    private long ofContainer(TaskFootprint task, Footprints earlier) {
      return ofLayer(task, earlier) + ofLog(task, earlier);
    }

    private long ofLayer(TaskFootprint task, Footprints earlier) {
      Size before = earlier.find(task.task().task()).map(TaskFootprint::layer).orElse(Size.ZERO);
      // Both image stores keep the writable layers on the disk for images.
      return gauge.growth(Content.IMAGES, before, task.layer());
    }

    private long ofLog(TaskFootprint task, Footprints earlier) {
      Size before = earlier.find(task.task().task()).map(TaskFootprint::log).orElse(Size.ZERO);
      return gauge.growth(Content.CONTAINERS, before, task.log());
    }

    private long ofVolume(String name) {
      Size after = now.files().volume(name);
      Size before = after;
      for (Sample sample : since.reversed()) {
        if (sample.at().plus(VOLUME_HORIZON).isBefore(now.at())) {
          break;
        }
        if (gauge.growthSince(sample).isPresent()) {
          before = sample.files().volume(name);
          // A restore or a copy wrote what the volume held while no task had it.
          if (sample.files().tasks().stream().noneMatch(task -> task.volumes().contains(name))) {
            break;
          }
        }
      }
      return gauge.growth(Content.VOLUMES, before, after);
    }

    private Victim toVictim(TaskFootprint task) {
      boolean inVolumes = 2 * ofContainer(task, baseline) < of(task);
      long layer = ofLayer(task, baseline);
      long log = ofLog(task, baseline);
      String written =
          gauge.format(Math.max(layer, log)) + (layer < log ? " to its log" : " to its container");
      if (inVolumes) {
        String name =
            task.volumes().stream().max(Comparator.comparingLong(this::ofVolume)).orElseThrow();
        written =
            gauge.format(ofVolume(name))
                + (Volume.isAnonymous(name) ? " to the anonymous volume " : " to the volume ")
                + name;
      }
      List<Content> contents = gauge.disk().contents();
      return new Victim(
          task.task(),
          contents.getFirst(),
          !inVolumes || 100 * ofContainer(task, Footprints.NONE) >= gauge.capacity(),
          inVolumes,
          "filled the disk for %s by writing at least %s"
              .formatted(
                  contents.stream().map(Content::displayName).collect(Collectors.joining(", ")),
                  written));
    }
  }
}
