package dev.skep.agent.disk;

import dev.skep.agent.images.ImageGcPlan;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.NodeStorage.Footprints;
import dev.skep.agent.runtime.NodeStorage.StoredContainer;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.Volume;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.DiskUsageView.Item;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Measures what uses a node's disks, on request and one measurement at a time. Thread-safe. */
public final class DiskUsageReporter {
  /**
   * Time for which a finished measurement is reused. Measuring reads the metadata of every file.
   */
  private static final Duration CACHE_TTL = Duration.ofSeconds(15);

  /** Maximum wait for a measurement. A manager waits slightly longer for this node. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private static final Comparator<Item> LARGEST_FIRST =
      Comparator.comparingLong(Item::inodes)
          .thenComparingLong(Item::bytes)
          .reversed()
          .thenComparing(Item::kind)
          .thenComparing(Item::name);

  /** Inodes are counted if a disk has used this percentage of them, and less of its space. */
  private static final int SCARCE_INODES_PERCENT = 50;

  private final ContainerRuntime runtime;
  private final NodeStorage storage;
  private final ExecutionContext context;
  private final Supplier<ReclaimRules> rules;
  private final DiskReclaimer reclaimer;

  /** The running or latest measurement. Guarded by this object's monitor. */
  private @Nullable CompletableFuture<Measurement> latest;

  private record Measurement(Instant finishedAt, List<Item> items, String error) {}

  public DiskUsageReporter(
      ContainerRuntime runtime,
      NodeStorage storage,
      ExecutionContext context,
      Supplier<ReclaimRules> rules,
      DiskReclaimer reclaimer) {
    this.runtime = runtime;
    this.storage = storage;
    this.context = context;
    this.rules = rules;
    this.reclaimer = reclaimer;
  }

  /** Returns the current usage of the disks, and recent sizes of the items on them. */
  public CompletionStage<DiskUsageView> report() {
    Measurement pending =
        new Measurement(
            Instant.EPOCH, List.of(), "the node is still measuring its files; try again shortly");
    return measurement()
        .copy()
        .completeOnTimeout(pending, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .thenApplyAsync(this::toView, context.executor());
  }

  /** Returns the current usage of the disks, which takes only a few system calls. */
  public List<DiskUsageView.Disk> disks() {
    return storage.disks().stream().map(DiskUsageReporter::toView).toList();
  }

  private synchronized CompletableFuture<Measurement> measurement() {
    if (latest == null
        || latest.isCompletedExceptionally()
        || (latest.isDone() && isStale(latest.join()))) {
      latest = CompletableFuture.supplyAsync(this::measure, context.executor());
    }
    return latest;
  }

  private boolean isStale(Measurement measurement) {
    return Duration.between(measurement.finishedAt(), context.clock().instant())
            .abs()
            .compareTo(CACHE_TTL)
        >= 0;
  }

  private Measurement measure() {
    List<Item> items = new ArrayList<>();
    runtime
        .archivedLogs()
        .ifPresent(logs -> items.add(new Item("archived logs", "", logs.sizeBytes(), "")));
    String error = "";
    try {
      Footprints files = areInodesScarce() ? storage.footprints() : Footprints.NONE;
      addContainersAndImages(items, files);
      Map<String, Long> inodes = new HashMap<>();
      files
          .volumes()
          .forEach((name, size) ->
              inodes.merge(Volume.isAnonymous(name) ? "" : name, size.inodes(), Long::sum));
      storage
          .volumeSizes()
          .forEach((name, bytes) ->
              items.add(
                  new Item(
                      "volume",
                      name.isEmpty() ? "(anonymous)" : name,
                      bytes,
                      inodes.getOrDefault(name, 0L),
                      "it holds data")));
      storage
          .captureSizes()
          .forEach((name, bytes) ->
              items.add(new Item("volume capture", name, bytes, "a standby or backup needs it")));
    } catch (RuntimeFailure e) {
      error = "the sizes are incomplete: " + e.message();
    }
    items.removeIf(item -> item.bytes() <= 0 && item.inodes() <= 0);
    return new Measurement(context.clock().instant(), items, error);
  }

  private boolean areInodesScarce() {
    return storage.disks().stream()
        .map(NodeStorage.Disk::usage)
        .anyMatch(it -> it.inodesPercent() >= Math.max(SCARCE_INODES_PERCENT, it.percent()));
  }

  private void addContainersAndImages(List<Item> items, Footprints files) throws RuntimeFailure {
    List<StoredContainer> containers = reclaimer.containers(true);
    ReclaimRules current = rules.get();
    for (StoredContainer container : containers) {
      String name = container.task() == null ? "(not a task)" : container.task().name();
      String reason = current.whyKept(container);
      long inodes =
          Optional.ofNullable(container.task())
              .flatMap(handle -> files.find(handle.task()))
              .map(task -> task.layer().inodes())
              .orElse(0L);
      items.add(new Item("container", name, container.bytes(), inodes, reason));
      items.add(new Item("log", name, container.logBytes(), reason));
    }
    Optional<ImageStore> store = runtime.images();
    for (StoredImage image : store.isEmpty() ? List.<StoredImage>of() : store.get().list()) {
      String reason = current.whyKept(image, containers);
      if (reason.isEmpty() && reclaimer.isUnconfirmed(image)) {
        reason = "its registry did not confirm that it has it";
      }
      String name =
          current.pulled().keySet().stream()
              .filter(pulled -> ImageGcPlan.refersTo(pulled, image))
              .sorted()
              .findFirst()
              .or(() -> image.names().stream().findFirst())
              .map(found -> ImageName.of(found).displayName())
              .orElse("(untagged)");
      items.add(new Item("image", name, image.bytes(), reason));
    }
  }

  private DiskUsageView toView(Measurement measurement) {
    Map<String, Long> totals = new HashMap<>();
    measurement.items().forEach(item -> totals.merge(item.kind(), item.bytes(), Long::sum));
    return new DiskUsageView(
        disks(),
        totals.entrySet().stream()
            .map(total -> new Item(total.getKey(), "", total.getValue(), ""))
            .sorted(LARGEST_FIRST)
            .toList(),
        measurement.items().stream().sorted(LARGEST_FIRST).toList(),
        measurement.error());
  }

  private static DiskUsageView.Disk toView(NodeStorage.Disk disk) {
    return new DiskUsageView.Disk(
        disk.contents().stream().map(Content::displayName).collect(Collectors.joining(", ")),
        disk.usage().used(),
        disk.usage().free(),
        disk.usage().percent(),
        disk.usage().inodesPercent());
  }
}
