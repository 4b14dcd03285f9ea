package dev.skep.manifests.support;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * An optional cluster feature that a manifest can require. All Compose features can be read and
 * converted, but one that the cluster does not support yet is rejected explicitly instead of being
 * dropped.
 */
public enum Feature {
  /** Driver options on a network attachment. */
  ATTACHMENT_OPTIONS,
  /** IP address management (IPAM) with a non-default driver. */
  IPAM_DRIVERS,
  /** Secrets that are provided by a secret driver. */
  SECRET_DRIVERS,
  /** Cluster volumes, which the cluster attaches to nodes. */
  CLUSTER_VOLUMES,
  /** Settings that apply only to Windows containers. */
  WINDOWS;

  /** The features that this version of skep supports. */
  public static final Set<Feature> AVAILABLE = Set.of();

  /** All features that a Compose file can require. */
  public static final Set<Feature> ALL = Collections.unmodifiableSet(EnumSet.allOf(Feature.class));
}
