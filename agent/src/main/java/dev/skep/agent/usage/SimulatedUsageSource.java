package dev.skep.agent.usage;

import java.time.Instant;
import java.util.Optional;

/** Reports the counters of the real host, and reports every simulated container as idle. */
public final class SimulatedUsageSource implements UsageSource {
  private final UsageSource kernel = new CgroupUsageSource();

  @Override
  public HostCounters host() {
    return kernel.host();
  }

  @Override
  public Optional<ContainerCounters> container(String container, int pid) {
    return Optional.of(ContainerCounters.ZERO);
  }

  @Override
  public Optional<Instant> startTime(int pid) {
    return Optional.empty();
  }
}
