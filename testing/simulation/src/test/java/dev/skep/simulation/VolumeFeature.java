package dev.skep.simulation;

import java.util.EnumSet;
import java.util.Set;

/** The kinds of operations that a {@link VolumeScenario} can combine. */
enum VolumeFeature {
  /** Users move volumes, and cancel the moves. */
  MOVES(0.45),

  /** Backups run on their schedules. Users run, cancel and replace them, and update services. */
  BACKUPS(0.35),

  /** Users restore snapshots, and cancel the restores. */
  RESTORES(0.4),

  /** Users release volumes. */
  RELEASES(0.3),

  /** Users remove, prune and re-create volumes. */
  DELETIONS(0.45),

  /** The services have standbys, which users remove and add again. */
  STANDBYS(0.3),

  /** The services have standbys. Users switch volumes over, and drain their nodes. */
  SWITCHOVERS(0.5),

  /** The services have standbys. Primaries fail, and volumes fail over with or without a user. */
  FAILOVERS(0.6),

  /**
   * The services have standbys. Disks go back in time or turn read-only, and the nodes of standbys
   * cannot run the services. Users follow the first remedy of a task that waits.
   */
  FAULTY_HOSTS(0.4),

  /** Two replicas share the volume {@code files}, and users update their service. */
  SHARING_REPLICAS(0.4),
  /** All managers are lost once, and the cluster is restored or forced from an earlier state. */
  CLUSTER_RESTORES(0.3);

  /** The share of the seeds that enable the feature. It is higher if its outcomes are rare. */
  private final double probability;

  VolumeFeature(double probability) {
    this.probability = probability;
  }

  /** Returns a random set that is not empty. */
  static Set<VolumeFeature> randomSubset(SimRandom random) {
    Set<VolumeFeature> features = EnumSet.noneOf(VolumeFeature.class);
    while (features.isEmpty()) {
      for (VolumeFeature feature : values()) {
        if (random.withProbability(feature.probability)) {
          features.add(feature);
        }
      }
    }
    return features;
  }
}
