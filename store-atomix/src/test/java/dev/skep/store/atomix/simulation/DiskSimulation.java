package dev.skep.store.atomix.simulation;

import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * A single simulation run. Faults are injected for a while and then stopped, after which the
 * cluster must recover.
 */
final class DiskSimulation {
  private static final int FAULT_PHASE_MILLIS = 12_000;
  private static final int RECOVERY_TIMEOUT_MILLIS = 30_000;
  private static final int POLL_INTERVAL_MILLIS = 500;

  /**
   * The result of a run.
   *
   * @param violation the violated invariant, or empty if there was none
   * @param recovered whether the cluster accepted writes at the end; false if too much data was
   *     lost
   * @param acknowledged the number of acknowledged entries
   */
  record Result(
      long seed,
      Optional<String> violation,
      boolean recovered,
      int acknowledged,
      int terms,
      int faults,
      String trace) {}

  private final long seed;
  private final Random random;
  private final SimCluster cluster;
  private final FaultInjector faultInjector;

  private DiskSimulation(long seed, Decisions decisions, boolean traced) {
    this.seed = seed;
    this.random = new Random(seed * 0x9E3779B97F4A7C15L);
    this.cluster = new SimCluster(random, random.nextBoolean() ? 3 : 5, decisions, traced);
    this.faultInjector = new FaultInjector(random, cluster);
  }

  static Result run(long seed, Decisions decisions, boolean traced) {
    return new DiskSimulation(seed, decisions, traced).run();
  }

  private Result run() {
    try {
      cluster.runUntil(FAULT_PHASE_MILLIS);
      return result(Optional.empty(), recovers());
    } catch (InvariantViolation e) {
      return result(Optional.of(String.valueOf(e.getMessage())), false);
    }
  }

  private Result result(Optional<String> violation, boolean recovered) {
    SafetyChecker ledger = cluster.ledger();
    return new Result(
        seed,
        violation,
        recovered,
        ledger.acknowledged(),
        ledger.terms(),
        faultInjector.faults(),
        cluster.traced());
  }

  /**
   * Stops all faults, sometimes after a final cluster-wide power loss, and returns whether the
   * cluster recovers.
   */
  private boolean recovers() {
    faultInjector.stop();
    if (random.nextBoolean()) {
      cluster.losePowerSoon(cluster.managers().get(random.nextInt(cluster.size())), true);
      cluster.runUntil(cluster.now() + POLL_INTERVAL_MILLIS);
    }
    cluster.heal();
    for (SimManager manager : cluster.managers()) {
      manager.disk.setFull(false);
      manager.disk.losePowerAfter(0);
      cluster.start(manager);
    }
    cluster.trace("fault injection stopped");
    boolean recoverable = canRecover();
    int before = cluster.ledger().acknowledged();
    long deadline = cluster.now() + RECOVERY_TIMEOUT_MILLIS;
    while (cluster.now() < deadline) {
      cluster.runUntil(cluster.now() + POLL_INTERVAL_MILLIS);
      if (cluster.ledger().acknowledged() > before
          && cluster.managers().stream().allMatch(SimManager::isHealthy)) {
        return true;
      }
    }
    if (recoverable) {
      throw new InvariantViolation(
          "the cluster did not recover although a manager has all acknowledged entries");
    }
    return false;
  }

  /**
   * Returns whether some manager has all acknowledged entries and can win an election. The check is
   * based on the actual state of the disks, not the managers' view of it.
   */
  private boolean canRecover() {
    return cluster.managers().stream().anyMatch(this::canBeElected);
  }

  private boolean canBeElected(SimManager candidate) {
    List<SimManager> voters =
        cluster.managers().stream()
            .filter(voter -> voter.store.isAdmitted())
            // A manager that was down for a long time may not know about the candidate or about its
            // own promotion to voter.
            .filter(voter -> voter.store.members().isVoter(voter.id))
            .filter(voter -> voter.store.members().contains(candidate.id))
            .filter(voter -> candidate.store.end().isAtLeast(voter.store.end()))
            .filter(voter -> candidate.store.end().isAtLeast(voter.store.missing()))
            .toList();
    return candidate.isIntact()
        && cluster.ledger().hasAllAcknowledgedEntries(candidate)
        && candidate
            .store
            .members()
            .isMajority(voters.stream().mapToInt(voter -> 1 << voter.id).sum());
  }
}
