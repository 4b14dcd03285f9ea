package dev.skep.agent.disk;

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
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which task has filled a disk. Only growth counts, so that a large task is not blamed for
 * the writes of its neighbor or of the host.
 *
 * <p>The baseline is the latest measurement since which the disk or the tasks have grown
 * substantially. A task is evicted if the tasks together caused most of that growth, and it is one
 * of the largest contributors.
 *
 * @param hasDisposableVolumes returns whether a task's anonymous volumes can be removed
 */
public record EvictionPolicy(DiskLimit limit, Predicate<TaskFootprint> hasDisposableVolumes) {
  /** The hard threshold is 2% of a disk, up to this number of free bytes. */
  private static final long MAX_THRESHOLD_BYTES = 1L << 30;

  /** The hard threshold of the data directory, just above the release of the Raft reserve. */
  private static final long STATE_THRESHOLD_BYTES = 64L << 20;

  /** The free space below which a manager's store stops writing. */
  private static final long STORE_ALARM_BYTES = 40L << 20;

  /** Up to this usage, a task can write at any rate, because its data may well fit. */
  private static final int BURST_PERCENT = 80;

  /** Rates are averaged over at least this time, so that a few writes are not exaggerated. */
  private static final long MIN_RATE_MILLIS = 1_000;

  /** Growth is substantial at 5% of a disk, but a database needs this much for routine work. */
  private static final long MIN_GROWTH_BYTES = 128L << 20;

  /** The free space with which a manager has recreated its Raft reserve. */
  private static final long ROOM_BYTES = 200L << 20;

  /** Earlier growth of a volume does not count, because data normally accumulates there. */
  private static final Duration VOLUME_HORIZON = Duration.ofDays(1);

  /** Maximum age of the latest baseline. It is well within {@link #VOLUME_HORIZON}. */
  private static final Duration SAMPLE_INTERVAL = Duration.ofHours(6);

  /** A measurement of the disks and of the tasks' files. */
  public record Sample(Instant at, List<Disk> disks, Footprints files) {}

  /**
   * A task to evict.
   *
   * @param disk the first content of the disk that the task has filled
   * @param removesContainer whether removing the container frees a useful part of the disk
   * @param removesVolumes whether its anonymous volumes are removed with the container
   * @param inVolumes whether most of the growth is in volumes that are kept, so that the disk stays
   *     full
   * @param cause what the task did, such as {@code filled the disk by writing …}
   */
  public record Victim(
      ContainerHandle task,
      Content disk,
      boolean removesContainer,
      boolean removesVolumes,
      boolean inVolumes,
      String cause) {}

  /** Returns whether a disk has reached the hard threshold. */
  public boolean isCritical(Disk disk) {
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

  /**
   * Returns whether the usage of a disk has changed by a tenth of its remaining room. Measuring at
   * these steps follows a writer at any rate, and more closely as the disk fills.
   */
  public static boolean isUrgent(Sample previous, List<Disk> disks) {
    return disks.stream()
        .flatMap(Gauge::of)
        .anyMatch(gauge -> 10 * Math.abs(gauge.growthSince(previous).orElse(0L)) > gauge.room());
  }

  /** Returns whether a service that has filled a volume on a disk can run again. */
  public boolean hasRoom(Disk disk) {
    long free = disk.usage().free();
    return limit.evaluate(List.of(disk), null).isEmpty()
        && free >= Math.min(ROOM_BYTES, (disk.usage().used() + free) / 5);
  }

  /** Returns whether a new baseline is needed, because a disk has changed by 1% or time passed. */
  public static boolean isOutdated(List<Sample> history, List<Disk> disks, Instant now) {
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
  public Optional<Victim> select(
      List<Sample> history, Sample now, Predicate<TaskFootprint> eligible) {
    return now.disks().stream()
        .flatMap(Gauge::of)
        .filter(this::isCritical)
        .flatMap(
            gauge -> growth(gauge, history, now).victim(eligible, hasDisposableVolumes).stream())
        .findFirst();
  }

  /**
   * Selects like {@link #select}, but acts on the rate instead of the hard threshold. The writes of
   * tasks alone must be about to fill the disk, so that they are not blamed for a pull. The victim
   * must have written both before and after the previous measurement, which spares a single
   * allocation and a burst that has ended.
   *
   * @param recent the measurements that directly precede {@code now}, oldest first
   * @param horizon the time within which the disk would be full
   */
  public Optional<Victim> selectFastWriter(
      List<Sample> history,
      List<Sample> recent,
      Sample now,
      Duration horizon,
      Predicate<TaskFootprint> eligible) {
    return now.disks().stream()
        .flatMap(Gauge::of)
        .filter(gauge -> 100 * gauge.used() > BURST_PERCENT * gauge.capacity())
        .flatMap(gauge ->
            growth(gauge, history, now)
                .victim(
                    eligible.and(fastWriters(gauge, recent, now, horizon)::contains),
                    hasDisposableVolumes)
                .stream())
        .findFirst();
  }

  private static List<TaskFootprint> fastWriters(
      Gauge gauge, List<Sample> recent, Sample now, Duration horizon) {
    if (recent.isEmpty()) {
      return List.of();
    }
    Growth latest = Growth.since(gauge, List.of(recent.getLast()), now);
    double fillRate = (double) gauge.room() / horizon.toMillis();
    // A short interval is imprecise, so it only has to show that the writes continue.
    if (2 * latest.perMilli(1) <= fillRate) {
      return List.of();
    }
    return IntStream.range(0, recent.size() - 1)
        .mapToObj(i -> Growth.since(gauge, recent.subList(i, recent.size()), recent.getLast()))
        .filter(earlier -> earlier.perMilli(MIN_RATE_MILLIS) > fillRate)
        .flatMap(earlier ->
            earlier.now().files().tasks().stream()
                .filter(task -> 50 * earlier.of(task) > gauge.room()))
        .flatMap(task -> now.files().find(task.task().task()).stream())
        .filter(task -> 50 * latest.of(task) > gauge.room())
        .toList();
  }

  private static Growth growth(Gauge gauge, List<Sample> history, Sample now) {
    for (int i = history.size() - 1; i >= 0; i--) {
      if (gauge.growthSince(history.get(i)).isPresent()) {
        Growth growth = Growth.since(gauge, history.subList(i, history.size()), now);
        if (Math.max(growth.ofDisk(), growth.ofTasks()) >= gauge.substantial()) {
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

    /** Returns what can be written until the next harm: the store's alarm, or a full disk. */
    long room() {
      long free = capacity() - used();
      long alarm = Math.min(STORE_ALARM_BYTES, capacity() / 20);
      return !inodes && holds(Content.STATE) && free > alarm ? free - alarm : free;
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
    static Growth since(Gauge gauge, List<Sample> since, Sample now) {
      Sample first = since.getFirst();
      return new Growth(gauge, gauge.growthSince(first).orElse(0L), first.files(), since, now);
    }

    Optional<Victim> victim(
        Predicate<TaskFootprint> eligible, Predicate<TaskFootprint> disposable) {
      List<TaskFootprint> tasks = now.files().tasks();
      long largest = tasks.stream().mapToLong(this::of).max().orElse(0);
      if (largest == 0 || 2 * ofTasks() < ofDisk) {
        return Optional.empty();
      }
      return tasks.stream()
          .filter(task -> 4 * of(task) >= largest)
          .filter(eligible)
          .max(Comparator.comparingLong(this::of).thenComparing(TaskFootprint::running))
          .map(task -> toVictim(task, disposable.test(task)));
    }

    /** Returns the rate of all tasks, averaged over at least the given time. */
    double perMilli(long minMillis) {
      long millis = Duration.between(since.getFirst().at(), now.at()).abs().toMillis();
      return (double) ofTasks() / Math.max(millis, minMillis);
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

    private Victim toVictim(TaskFootprint task, boolean disposable) {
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
        inVolumes = !disposable || !Volume.isAnonymous(name);
      }
      return new Victim(
          task.task(),
          gauge.disk().contents().getFirst(),
          !inVolumes || 100 * ofContainer(task, Footprints.NONE) >= gauge.capacity(),
          disposable,
          inVolumes,
          "filled the disk by writing at least " + written);
    }
  }
}
