package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.HardState;
import dev.skep.store.atomix.log.LogPosition;
import java.util.List;
import java.util.Random;

/**
 * Injects manager and disk faults into a simulation. Only a few runs are allowed to make the
 * cluster unrecoverable, because little can be tested after that point.
 */
final class FaultInjector {
  private static final int MEAN_FAULT_INTERVAL_MILLIS = 400;
  private static final int SHORT_MILLIS = 600;
  private static final int LONG_MILLIS = 4000;
  private static final int FAULT_KINDS = 9;
  private static final int FAULT_KINDS_PER_RUN = 4;

  private final Random random;
  private final SimCluster cluster;
  private final boolean allowUnrecoverableDamage;

  /**
   * The fault kinds used in this run. Each run uses only a few, because some faults cause harm only
   * in combination and when repeated.
   */
  private final int[] kinds;

  /** Probability that a damaged manager loses all of its state, from 0 (never) to 4 (always). */
  private final int wipeChance;

  private int faults;
  private boolean stopped;

  FaultInjector(Random random, SimCluster cluster) {
    this.random = random;
    this.cluster = cluster;
    this.allowUnrecoverableDamage = random.nextInt(10) == 0;
    this.wipeChance = random.nextInt(5);
    this.kinds = random.ints(FAULT_KINDS_PER_RUN, 0, FAULT_KINDS).toArray();
    scheduleNextFault();
  }

  int faults() {
    return faults;
  }

  void stop() {
    stopped = true;
  }

  private void scheduleNextFault() {
    cluster.at(
        cluster.now() + random.nextInt(2 * MEAN_FAULT_INTERVAL_MILLIS),
        () -> {
          if (!stopped) {
            injectFault(cluster.managers().get(random.nextInt(cluster.size())));
            scheduleNextFault();
          }
        });
  }

  private void injectFault(SimManager victim) {
    faults++;
    if (!victim.isRunning()) {
      return;
    }
    if (random.nextInt(3) == 0) {
      victim.disk.saveOldCopies();
    }
    switch (kinds[random.nextInt(kinds.length)]) {
      case 0, 1, 2 -> {
        terminate(victim);
        scheduleRestart(victim);
      }
      case 3 -> {
        cluster.losePowerSoon(victim, false);
        restartIfStopped(victim);
      }
      case 4 -> {
        cluster.losePowerSoon(victim, random.nextBoolean());
        cluster.managers().forEach(this::restartIfStopped);
      }
      case 5, 6 -> isolate(leaderOr(victim));
      case 7 -> {
        cluster.trace("the disk of %s is full", victim);
        victim.disk.setFull(true);
        scheduleWithin(LONG_MILLIS, () -> victim.disk.setFull(false));
      }
      default -> failInSequence(victim);
    }
  }

  private void terminate(SimManager victim) {
    if (random.nextBoolean()) {
      cluster.crash(victim);
    } else {
      cluster.losePower(victim);
    }
  }

  /**
   * Lets one manager fall far behind. When it restarts, an up-to-date manager is damaged and
   * another one is partitioned.
   */
  private void failInSequence(SimManager first) {
    terminate(first);
    scheduleWithin(
        LONG_MILLIS,
        () -> {
          cluster.start(first);
          SimManager second = cluster.managers().get(cluster.randomPeerOf(first.id));
          if (!stopped && second.isRunning()) {
            isolate(leaderOr(first));
            terminate(second);
            scheduleRestart(second);
          }
        });
  }

  private void scheduleWithin(int millis, Runnable step) {
    cluster.at(cluster.now() + random.nextInt(millis), step);
  }

  /** Restarts a manager after its scheduled power loss. */
  private void restartIfStopped(SimManager manager) {
    scheduleWithin(
        SHORT_MILLIS,
        () -> {
          if (!manager.isRunning()) {
            scheduleRestart(manager);
          }
        });
  }

  private void scheduleRestart(SimManager manager) {
    if (random.nextInt(2) == 0) {
      damage(manager);
    }
    scheduleWithin(
        random.nextInt(3) == 0 ? LONG_MILLIS : SHORT_MILLIS, () -> cluster.start(manager));
  }

  private SimManager leaderOr(SimManager other) {
    return cluster.managers().stream()
        .filter(manager -> manager.readyLeader().isPresent())
        .findAny()
        .orElse(other);
  }

  /**
   * Partitions a manager from all others, except possibly one. When the partition heals, much of
   * its log is replaced.
   */
  private void isolate(SimManager victim) {
    int spared = random.nextInt(2 * cluster.size());
    cluster.isolate(victim.id, spared, true);
    scheduleWithin(
        LONG_MILLIS,
        () -> {
          cluster.isolate(victim.id, spared, false);
          if (!stopped && random.nextInt(4) > 0) {
            cluster.losePowerSoon(victim, false);
            restartIfStopped(victim);
          }
        });
  }

  private void damage(SimManager victim) {
    SimDisk disk = victim.disk;
    disk.writeBack();
    int length = disk.lastReadableIndex();
    if (length == 0 || !victim.store.isAdmitted() || !hasCurrentHardState(victim)) {
      return;
    }
    if (random.nextInt(4) < wipeChance && (allowUnrecoverableDamage || canWipeSafely(victim))) {
      wipeHardState(victim);
      return;
    }
    // Until the hard state copy is written a few seconds later, the loss of both the hard state and
    // the log is undetectable.
    boolean bothCopiesCurrent =
        disk.allHardStateCopiesMatch(hardState -> isCurrent(hardState, victim));
    // Once the log is damaged, losing the only copy that records this is undetectable too.
    boolean logIsComplete = victim.store.missing().equals(LogPosition.NONE);
    boolean damagesHardState = random.nextInt(3) > 0 && (logIsComplete || bothCopiesCurrent);
    if (damagesHardState) {
      int copy = random.nextInt(SimDisk.COPIES);
      cluster.trace("copy %s of the hard state of %s is damaged", copy, victim);
      if (random.nextBoolean()) {
        disk.deleteHardState(copy);
      } else {
        disk.rollBackHardState(copy);
      }
    }
    if ((bothCopiesCurrent || !damagesHardState)
        && (allowUnrecoverableDamage || hasIntactReplica(victim))) {
      int from = 1 + length - Math.min(length, 1 + random.nextInt(length < 9 ? length : 8));
      switch (random.nextInt(4)) {
        case 0 -> disk.truncateLog(from);
        case 1 -> disk.rollBackLog();
        default -> disk.damageEntry(from);
      }
      victim.store.onDamaged();
      cluster.trace(
          "the log of %s is damaged at index %s; missing entries up to %s",
          victim, from, victim.store.missing());
    }
  }

  private void wipeHardState(SimManager victim) {
    boolean all = random.nextBoolean();
    cluster.trace("%s loses %s", victim, all ? "all its files" : "both copies of its hard state");
    if (all) {
      victim.disk.removeAll();
    } else {
      victim.disk.deleteHardState(0);
      victim.disk.deleteHardState(1);
    }
    victim.store.onWiped();
    if (random.nextBoolean()) {
      // The remaining managers may be the ones that were lagging.
      isolate(leaderOr(victim));
    }
  }

  private static boolean hasCurrentHardState(SimManager victim) {
    return victim
        .disk
        .readHardState(SimDisk.COPIES)
        .filter(hardState -> isCurrent(hardState, victim))
        .isPresent();
  }

  /**
   * Returns whether a hard state records the manager's latest term and acknowledged log position,
   * including the entries that are missing from its log.
   */
  private static boolean isCurrent(HardState hardState, SimManager victim) {
    return hardState.term() == victim.store.hardState().term()
        && hardState.acknowledged().isAtLeast(victim.store.acknowledged())
        && (hardState.acknowledged().isAtLeast(victim.store.missing())
            || hardState.lost().isAtLeast(victim.store.missing()));
  }

  /**
   * Returns whether the given manager can be wiped safely: the other intact managers form a
   * majority, and one of them has all of its data.
   */
  private boolean canWipeSafely(SimManager victim) {
    List<SimManager> intact = otherIntactManagers(victim);
    return 2 * intact.size() > cluster.size() && hasIntactReplica(victim);
  }

  /**
   * Returns whether another intact manager has all entries that the given manager has acknowledged.
   */
  private boolean hasIntactReplica(SimManager victim) {
    return otherIntactManagers(victim).stream()
        .anyMatch(other ->
            cluster.ledger().hasAllAcknowledgedEntries(other)
                && other.store.acknowledged().isAtLeast(victim.store.acknowledged()));
  }

  private List<SimManager> otherIntactManagers(SimManager victim) {
    return cluster.managers().stream()
        .filter(other -> other != victim && other.isIntact())
        .toList();
  }
}
