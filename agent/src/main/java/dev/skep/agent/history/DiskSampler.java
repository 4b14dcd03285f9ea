package dev.skep.agent.history;

import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.NodeStorage.Footprints;
import dev.skep.agent.runtime.NodeStorage.Size;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the disk usage of a node and its services. Thread-safe. */
public final class DiskSampler {
  /** Keeps the first measurement from competing with the tasks that start after a boot. */
  private static final Duration FIRST_DELAY = Duration.ofMinutes(2);

  private static final Duration MIN_DELAY = Duration.ofMinutes(5);
  private static final Duration MAX_DELAY = Duration.ofDays(1);

  /** Measuring reads the metadata of every file. This ratio limits it to 0.1% of one core. */
  private static final int DELAY_PER_MEASUREMENT_TIME = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(DiskSampler.class);

  private final NodeStorage storage;
  private final Supplier<Map<Id, String>> services;
  private volatile Map<String, Long> serviceBytes = Map.of();

  /** Creates a sampler. The supplier returns the service name of each task, by task ID. */
  public DiskSampler(NodeStorage storage, Supplier<Map<Id, String>> services) {
    this.storage = storage;
    this.services = services;
  }

  /** Returns the value for {@link NodeReading#diskBytes}, which takes only a few system calls. */
  public Map<String, Long> latest() {
    Map<String, Long> bytes = new HashMap<>(serviceBytes);
    storage.disks().forEach(disk -> bytes.merge("", disk.usage().used(), Long::sum));
    return bytes;
  }

  /** Measures the files of the services periodically. */
  public void measureUntilInterrupted() {
    try {
      Thread.sleep(FIRST_DELAY);
      while (true) {
        long start = System.nanoTime();
        measure();
        long delay = (System.nanoTime() - start) * DELAY_PER_MEASUREMENT_TIME;
        Thread.sleep(Duration.ofNanos(Math.clamp(delay, MIN_DELAY.toNanos(), MAX_DELAY.toNanos())));
      }
    } catch (InterruptedException e) {
      // The agent was closed.
    }
  }

  private void measure() {
    try {
      Map<Id, String> names = services.get();
      serviceBytes = names.isEmpty() ? Map.of() : byService(storage.footprints(), names);
    } catch (RuntimeFailure | RuntimeException e) {
      serviceBytes = Map.of();
      LOG.warn(
          "metric history: cannot measure the disk usage of services; will retry: {}",
          e.getMessage());
    }
  }

  /** Counts a volume once for each service, and omits a service whose measurement is incomplete. */
  static Map<String, Long> byService(Footprints files, Map<Id, String> services) {
    Map<String, Size> sizes = new HashMap<>();
    Set<List<String>> counted = new HashSet<>();
    for (NodeStorage.TaskFootprint task : files.tasks()) {
      @Nullable String service = services.get(task.task().task());
      if (service != null) {
        sizes.merge(service, task.layer().plus(task.log()), Size::plus);
        for (String volume : task.volumes()) {
          if (counted.add(List.of(service, volume))) {
            sizes.merge(service, files.volume(volume), Size::plus);
          }
        }
      }
    }
    return sizes.entrySet().stream()
        .filter(entry -> entry.getValue().complete())
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().bytes()));
  }
}
