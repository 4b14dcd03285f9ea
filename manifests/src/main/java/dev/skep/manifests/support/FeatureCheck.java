package dev.skep.manifests.support;

/**
 * Controls whether to reject features that skep can read and convert but that the cluster does not
 * support yet, such as secret drivers, cluster volumes and Windows containers.
 */
public enum FeatureCheck {
  /** Reports an error for each unsupported feature. */
  ENABLED,
  /** Accepts unsupported features. */
  SKIPPED
}
