package dev.skep.api.wire.rest;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The feature level of the cluster and the versions of its nodes.
 *
 * @param featureLevel the highest level of features that the cluster may store
 * @param nodes all nodes, sorted by hostname
 * @param finalizationHeld whether an administrator holds the automatic finalization
 * @param finalizesAt the expected time of the automatic finalization, or null if none is pending,
 *     it is held, or a node is outdated or not ready
 */
public record ClusterVersionView(
    int featureLevel,
    List<NodeVersion> nodes,
    boolean finalizationHeld,
    @Nullable Instant finalizesAt) {
  /**
   * The build that a node reported in its latest session.
   *
   * @param version the version of skepd, or empty if the node has not reported it
   * @param featureLevel the highest level that the node supports, or 0 if it has not reported it
   */
  public record NodeVersion(String id, String hostname, String version, int featureLevel) {}
}
