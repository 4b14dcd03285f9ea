package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.Map;
import java.util.Optional;

/**
 * The suspensions that a node's proxy enforces.
 *
 * @param known false if the node cannot verify the configuration of all proxy processes
 * @param versions the version of each host's suspension, or {@link #DRAINING} while earlier
 *     requests are in progress
 */
public record NodeSuspensionsView(boolean known, Map<String, Long> versions) {
  /** The version of a host that still has requests from before its suspension. */
  public static final long DRAINING = 0;

  /** The report that confirms nothing. */
  public static final NodeSuspensionsView UNKNOWN = new NodeSuspensionsView(false, Map.of());

  public NodeSuspensionsView {
    versions = Immutable.map(versions);
  }

  /**
   * Returns whether the proxy enforces a version of a host's suspension, or none if it is empty.
   */
  public boolean confirms(String host, Optional<Long> version) {
    return known && Optional.ofNullable(versions.get(host)).equals(version);
  }
}
