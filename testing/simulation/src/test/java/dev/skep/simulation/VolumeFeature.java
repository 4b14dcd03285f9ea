package dev.skep.simulation;

import java.util.EnumSet;
import java.util.Set;

/** The kinds of operations that a {@link VolumeScenario} can combine. */
enum VolumeFeature {
  /** Users move volumes, and cancel the moves. */
  MOVES,

  /** Backups run on their schedules. Users run, cancel and replace them, and update services. */
  BACKUPS,

  /** Users restore snapshots, and cancel the restores. */
  RESTORES,

  /** Users release volumes. */
  RELEASES,

  /** Users remove, prune and re-create volumes. */
  DELETIONS,

  /** The services have standbys, which users remove and add again. */
  STANDBYS,

  /** The services have standbys. Users switch volumes over, and drain their nodes. */
  SWITCHOVERS,

  /** The services have standbys. Primaries fail, and volumes fail over with or without a user. */
  FAILOVERS,

  /** All managers are lost once, and the cluster is restored from an earlier state. */
  CLUSTER_RESTORES;

  /** Returns a random set that is not empty. */
  static Set<VolumeFeature> randomSubset(SimRandom random) {
    Set<VolumeFeature> features = EnumSet.noneOf(VolumeFeature.class);
    while (features.isEmpty()) {
      for (VolumeFeature feature : values()) {
        if (random.withProbability(0.45)) {
          features.add(feature);
        }
      }
    }
    return features;
  }
}
