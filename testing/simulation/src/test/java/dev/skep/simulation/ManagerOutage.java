package dev.skep.simulation;

import java.util.ArrayList;
import java.util.List;

/**
 * A temporary loss of quorum, in which a majority of the managers crash or run out of disk space.
 * Nothing is committed during the outage, but the hosts keep running.
 */
final class ManagerOutage {
  private static final long MAX_DURATION = 60_000;

  /**
   * Maximum duration of an agent stall, in milliseconds. The load that fills a disk also stalls
   * other processes, sometimes for longer than a lease.
   */
  private static final long MAX_AGENT_STALL = 8_000;

  private final SimWorld world;
  private final SimRandom random;

  private ManagerOutage(SimWorld world) {
    this.world = world;
    this.random = world.faultRandom();
  }

  /** Starts an outage of a random kind. */
  static void begin(SimWorld world) {
    ManagerOutage outage = new ManagerOutage(world);
    switch (outage.random.below(4)) {
      case 0 -> outage.crashManagers();
      case 1 -> outage.fillDisksRepeatedly(1 + outage.random.below(5));
      default -> outage.fillDisksOnce();
    }
  }

  private void crashManagers() {
    note("a majority crashes");
    for (SimManager manager : majority(world.managers())) {
      manager.kill();
      schedule(1_000, MAX_DURATION, manager::start);
    }
  }

  private void fillDisksOnce() {
    fillDisks();
    schedule(
        1_000,
        MAX_DURATION,
        () -> {
          freeDisks();
          if (random.withProbability(0.3)) {
            world.consensus().elect();
          }
        });
  }

  /**
   * Repeatedly fills and frees the disks. Each cycle provides a leader only briefly, and usually a
   * different one.
   */
  private void fillDisksRepeatedly(int times) {
    fillDisks();
    schedule(
        500,
        15_000,
        () -> {
          freeDisks();
          world.consensus().elect();
          if (times > 0) {
            schedule(1, 1_500, () -> fillDisksRepeatedly(times - 1));
          }
        });
  }

  private void fillDisks() {
    note("a majority runs out of disk space");
    List<FaultyStore> others = new ArrayList<>();
    for (SimManager manager : world.managers()) {
      others.add(manager.store());
    }
    if (random.withProbability(0.7)) {
      world.consensus().leader().ifPresent(others::remove);
    }
    world.consensus().fillDisks(majority(others));
    for (SimHost host : world.hosts()) {
      if (random.withProbability(0.2)) {
        schedule(
            0, MAX_AGENT_STALL, () -> host.freezeAgent(random.between(1_000, MAX_AGENT_STALL)));
      }
    }
  }

  private void freeDisks() {
    note("disk space is available again");
    world.consensus().freeDisks();
  }

  private <T> List<T> majority(List<T> members) {
    int size = Math.min(members.size(), world.managers().size() / 2 + 1);
    return random.shuffled(members).subList(0, size);
  }

  /**
   * Schedules a step of the outage after a random delay. The step is skipped once fault injection
   * has stopped, because all outages are ended at that point.
   */
  private void schedule(long minDelay, long maxDelay, Runnable action) {
    world
        .eventQueue()
        .schedule(
            random.between(minDelay, maxDelay),
            () -> {
              if (!world.isFaultFree()) {
                action.run();
              }
            });
  }

  private void note(String message) {
    world.trace().log("! managers", message);
  }
}
