package dev.skep.api.wire.rest;

import java.util.List;

/**
 * The feature level of the cluster and the versions of its nodes.
 *
 * @param featureLevel the highest level of features that the cluster may store
 * @param nodes all nodes, sorted by hostname
 */
public record ClusterVersionView(int featureLevel, List<NodeVersion> nodes) {
  /**
   * The build that a node reported in its latest session.
   *
   * @param version the version of skepd, or empty if the node has not reported it
   * @param featureLevel the highest level that the node supports, or 0 if it has not reported it
   */
  public record NodeVersion(String id, String hostname, String version, int featureLevel) {}
}
