package dev.skep.agent.usage;

import java.time.Instant;
import java.util.Optional;

/** A source of kernel resource usage counters. */
public interface UsageSource {
  /** Returns the counters of the whole host. */
  HostCounters host();

  /**
   * Returns the counters of a container.
   *
   * @param container the full container ID
   * @param pid the host PID of the container's init process
   * @return the counters, or empty if the container is no longer running
   */
  Optional<ContainerCounters> container(String container, int pid);

  /** Returns the start time of a process, or empty if it has exited. */
  Optional<Instant> startTime(int pid);
}
