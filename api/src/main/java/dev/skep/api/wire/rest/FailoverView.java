package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A failover that can start, or that is in progress.
 *
 * @param volumes the names of the volumes that fail over together, sorted
 * @param primary the hostname of the node to which they are bound
 * @param nodeId the ID of the node that has the standby copy
 * @param node the hostname of that node
 * @param capturedAt the copy has every write that was acknowledged before this time
 * @param downSince the time at which the primary went down, or null if it is up or was removed
 * @param warnings the risks for which the start requires force, followed by the data that stays
 *     behind
 */
public record FailoverView(
    List<String> volumes,
    String primary,
    String nodeId,
    String node,
    Instant capturedAt,
    @Nullable Instant downSince,
    List<String> warnings) {
  public FailoverView {
    volumes = Immutable.list(volumes);
    warnings = Immutable.list(warnings);
  }

  /**
   * A request to start a failover.
   *
   * @param notBefore the earliest {@code capturedAt} to accept, or null to accept any
   */
  public record Request(@Nullable Instant notBefore) {}
}
