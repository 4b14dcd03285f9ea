package dev.skep.agent.transfer;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A running container that has write access to a volume.
 *
 * @param id the full container ID
 * @param pid the ID of its main process
 * @param tolerance the longest pause that cannot make it unhealthy, if it has a health check
 */
public record VolumeWriter(
    String id, String name, long pid, Instant startedAt, Optional<Duration> tolerance) {}
