package dev.skep.agent.usage;

import dev.skep.agent.usage.NodeUsage.TaskUsage;
import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the resource usage of a node and its tasks, and keeps the last hour of samples. This
 * class is thread-safe.
 */
public final class UsageMeter {
  /** Interval between measurements. */
  public static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

  /** How long samples are kept. A full history takes about 20 kB per task. */
  static final Duration RETENTION = Duration.ofHours(1);

  /** Minimum interval between measurements, because rates over shorter intervals are noisy. */
  private static final Duration MIN_INTERVAL = SAMPLE_INTERVAL.dividedBy(2);

  /** Age after which a measurement is considered stale. */
  private static final Duration MAX_AGE = SAMPLE_INTERVAL.plus(MIN_INTERVAL);

  private final UsageSource source;
  private final Supplier<Map<Id, Task.Status>> tasks;
  private final InstantSource clock;
  private final Map<Id, TaskUsageHistory> histories = new HashMap<>();
  private @Nullable NodeUsage latest;

  /**
   * Creates a meter with no samples.
   *
   * @param tasks supplies the current statuses of this node's tasks
   */
  public UsageMeter(UsageSource source, Supplier<Map<Id, Task.Status>> tasks, InstantSource clock) {
    this.source = source;
    this.tasks = tasks;
    this.clock = clock;
  }

  /**
   * Takes and returns a measurement. Call this once per {@link #SAMPLE_INTERVAL}. It performs
   * blocking file reads.
   */
  public synchronized NodeUsage tick() {
    return measure(running(), MIN_INTERVAL);
  }

  /**
   * Reads the current counters, bypassing the cached measurement, for callers that compute their
   * own rates. This method performs blocking file reads.
   */
  public NodeCounters count() {
    return new NodeCounters(source.host(), count(running()));
  }

  /**
   * Returns the latest measurement. Takes a new one first if it is stale or new tasks have started.
   */
  public synchronized NodeUsage latest() {
    Map<Id, ContainerStatus> running = running();
    @Nullable NodeUsage last = latest;
    boolean complete = last != null && last.tasks().keySet().containsAll(running.keySet());
    return measure(running, complete ? MAX_AGE : MIN_INTERVAL);
  }

  /**
   * Returns a task's samples from the last hour, oldest first, or an empty list if the task is
   * unknown on this node.
   */
  public synchronized List<UsageSample> samplesOf(Id task) {
    @Nullable TaskUsageHistory history = histories.get(task);
    return history == null ? List.of() : history.samples();
  }

  private Map<Id, ContainerStatus> running() {
    Map<Id, ContainerStatus> running = new HashMap<>();
    tasks
        .get()
        .forEach((task, status) -> {
          @Nullable ContainerStatus container = status.container();
          if (container != null && container.pid() > 0 && !status.state().isTerminal()) {
            running.put(task, container);
          }
        });
    return running;
  }

  private NodeUsage measure(Map<Id, ContainerStatus> running, Duration maxAge) {
    Instant now = clock.instant();
    @Nullable NodeUsage last = latest;
    if (last != null && Duration.between(last.at(), now).abs().compareTo(maxAge) < 0) {
      return last;
    }
    Map<Id, TaskUsage> used = new HashMap<>();
    Map<Id, ContainerCounters> counts = count(running);
    running.forEach((task, container) -> {
      @Nullable ContainerCounters count = counts.get(task);
      if (count != null) {
        TaskUsageHistory history =
            histories.computeIfAbsent(task, _ -> newHistory(container, count, now));
        used.put(task, new TaskUsage(history.add(count, now), count));
      }
    });
    histories.values().removeIf(history -> history.evictBefore(now.minus(RETENTION)));
    NodeUsage measured = host(last, now, used);
    latest = measured;
    return measured;
  }

  private Map<Id, ContainerCounters> count(Map<Id, ContainerStatus> running) {
    Map<Id, ContainerCounters> counts = new HashMap<>();
    running.forEach((task, container) ->
        source
            .container(container.id().toString(), container.pid())
            .ifPresent(count -> counts.put(task, count)));
    return counts;
  }

  /**
   * Creates the resource usage history of a task. If the container started well before measurement
   * began, its current counters become the baseline, so that earlier consumption does not inflate
   * the first rate.
   */
  private TaskUsageHistory newHistory(
      ContainerStatus container, ContainerCounters count, Instant now) {
    Instant startedAt = source.startTime(container.pid()).orElse(now);
    return Duration.between(startedAt, now).compareTo(MAX_AGE) > 0
        ? new TaskUsageHistory(count, now)
        : new TaskUsageHistory(ContainerCounters.ZERO, startedAt);
  }

  private NodeUsage host(@Nullable NodeUsage last, Instant now, Map<Id, TaskUsage> used) {
    HostCounters host = source.host();
    double cpu =
        last == null
            ? 0
            : UsageSample.rate(
                host.cpuNanos() - last.host().cpuNanos(), Duration.between(last.at(), now));
    return new NodeUsage(now, cpu, host, used);
  }
}
