package dev.skep.simulation;

import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Combines the operations on volumes while faults are injected. Each seed enables a random subset
 * of the {@linkplain VolumeFeature features}, and checks all invariants.
 */
class VolumeSimulationTest implements FeatureSimulation {
  @Override
  public Set<String> run(SimWorld world) {
    return VolumeScenario.run(world);
  }

  @Override
  public int minSeeds() {
    return 20;
  }

  @Test
  void volumesKeepTheirDataDespiteFaults() {
    checkOutcomes(
        // Moves
        "move succeeded",
        "write during a pass",
        "move continues the copy of an earlier leader",
        "move Delete",
        "move cleanup Delete",
        "deposed leader deletes",
        // Backups
        "run succeeded",
        "run failed",
        "run timed-out",
        "hold expired",
        "captured during a stop",
        "captured during a pause",
        "stayed stopped",
        "saved live files",
        "deleted during a hold",
        "new leader during a hold",
        "snapshot pruned",
        "verification succeeded",
        "verification failed",
        // Restores
        "restore succeeded",
        "restore failed",
        "restore Keep",
        "restore Delete",
        "restore cleanup Delete",
        // Standbys and switchovers
        "round committed",
        "unchanged capture",
        "only copy is kept",
        "retained round renamed",
        "switched over",
        "drain switched over",
        "shutdown switched over",
        "switchover failed",
        // Failovers
        "automatic",
        "forced",
        "promoted db-wal",
        "promotion after an interrupted round",
        "renamed",
        "VolumePrimaryReturned",
        // Faulty hosts
        "rewound primary detected",
        "failed back",
        "first remedy is VolumeFailoverAvailable",
        "first remedy is VolumeRestorable",
        // Restores of the cluster state
        "cluster restored",
        "cluster forced",
        "outdated binding detected");
  }
}
