package dev.skep.api.model;

import dev.skep.api.value.Quantities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The limits that an administrator has set for the sum of a deployer's stacks
 * (docs/guides/quotas.md).
 *
 * @param tasks the maximum number of tasks, or 0 for the default
 * @param nanoCpus the maximum reserved CPU in billionths of a CPU, or 0 for no limit
 * @param memoryBytes the maximum reserved memory, or 0 for no limit
 * @param storedBytes the maximum size in the cluster state, or 0 for the default
 */
public record Quota(long tasks, long nanoCpus, long memoryBytes, long storedBytes) {
  /** The quota in which every limit has its default. */
  public static final Quota DEFAULT = new Quota(0, 0, 0, 0);

  /**
   * The longest stop grace period that a deployer can set. It limits how long a container outlives
   * its stack and its token, and is enough for a database to shut down.
   */
  public static final Duration MAX_STOP_GRACE_PERIOD = Duration.ofMinutes(10);

  /** Returns why this quota is invalid, or empty if it is valid. */
  public Optional<String> findProblem() {
    return tasks < 0 || nanoCpus < 0 || memoryBytes < 0 || storedBytes < 0
        ? Optional.of("the limits of a quota must not be negative")
        : Optional.empty();
  }

  /** Returns the limits that are set, for example {@code tasks=50,memory=8GiB}. */
  public String describe() {
    List<String> limits = new ArrayList<>();
    if (tasks != 0) {
      limits.add("tasks=" + tasks);
    }
    if (nanoCpus != 0) {
      limits.add("cpus=" + Quantities.cpus(nanoCpus));
    }
    if (memoryBytes != 0) {
      limits.add("memory=" + Quantities.bytes(memoryBytes));
    }
    if (storedBytes != 0) {
      limits.add("stored=" + Quantities.bytes(storedBytes));
    }
    return String.join(",", limits);
  }
}
