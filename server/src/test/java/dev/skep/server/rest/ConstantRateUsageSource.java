package dev.skep.server.rest;

import dev.skep.agent.usage.ContainerCounters;
import dev.skep.agent.usage.HostCounters;
import dev.skep.agent.usage.UsageSource;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Simulates a four-core host on which every container uses a quarter of a core and 10 MB of memory,
 * and receives 1 kB per second.
 */
record ConstantRateUsageSource(InstantSource clock) implements UsageSource {
  private static final long NANOS_PER_MILLI = 1_000_000;

  @Override
  public HostCounters host() {
    long nanos = clock.millis() * NANOS_PER_MILLI;
    return new HostCounters(4, nanos, 2L << 30, 8L << 30);
  }

  @Override
  public Optional<ContainerCounters> container(String container, int process) {
    long millis = clock.millis();
    return Optional.of(
        new ContainerCounters(millis * NANOS_PER_MILLI / 4, 10_000_000, null, millis, 0));
  }

  @Override
  public Optional<Instant> startTime(int process) {
    return Optional.of(Instant.EPOCH);
  }
}
