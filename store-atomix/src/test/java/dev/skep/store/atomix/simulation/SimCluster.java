package dev.skep.store.atomix.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.Consumer;

/**
 * A simulated cluster, consisting of the managers, the network between them, a client that submits
 * writes, and a virtual clock.
 */
final class SimCluster {
  private static final int TICK_MILLIS = 50;
  private static final int WRITE_MILLIS = 60;

  private record Event(long time, long sequence, Runnable step) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return time == other.time
          ? Long.compare(sequence, other.sequence)
          : Long.compare(time, other.time);
    }
  }

  private final Random random;
  private final boolean traced;
  private final StringBuilder trace = new StringBuilder();
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final SafetyChecker ledger = new SafetyChecker();
  private final List<SimManager> managers = new ArrayList<>();
  private final int size;
  private final boolean[][] partitioned;
  private boolean lossy = true;
  private boolean powerLossAffectsAll;
  private long now;
  private long scheduled;
  private long written;

  SimCluster(Random random, int size, Decisions decisions, boolean traced) {
    this.random = random;
    this.size = size;
    this.traced = traced;
    this.partitioned = new boolean[size][size];
    for (int id = 0; id < size; id++) {
      Members all = Members.all(size);
      SimDisk disk = new SimDisk(random, SimManager.name(id), all, all.without(id));
      managers.add(new SimManager(id, disk, this, decisions));
    }
    for (SimManager manager : managers) {
      start(manager);
      tick(manager);
    }
    write();
  }

  int size() {
    return size;
  }

  long now() {
    return now;
  }

  SafetyChecker ledger() {
    return ledger;
  }

  List<SimManager> managers() {
    return managers;
  }

  int random(int bound) {
    return random.nextInt(bound);
  }

  int randomPeerOf(int id) {
    return (id + 1 + random.nextInt(size - 1)) % size;
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not a dependency.
  void trace(String format, Object... values) {
    if (traced) {
      trace.append("%7d  ".formatted(now)).append(format.formatted(values)).append('\n');
    }
  }

  String traced() {
    return trace.toString();
  }

  // Time.

  void at(long time, Runnable step) {
    events.add(new Event(time, scheduled++, step));
  }

  /**
   * Schedules a step in a manager's process. The step is skipped if the process has exited by then.
   */
  void after(int millis, SimManager manager, Runnable step) {
    int incarnation = manager.incarnation();
    at(
        now + millis,
        () -> {
          if (manager.isRunning() && manager.incarnation() == incarnation) {
            run(manager, step);
          }
        });
  }

  private void run(SimManager manager, Runnable step) {
    try {
      step.run();
    } catch (SimDisk.PowerLoss e) {
      trace("%s loses power during a step", manager);
      manager.losePower();
      if (powerLossAffectsAll) {
        powerLossAffectsAll = false;
        managers.stream().filter(SimManager::isRunning).forEach(this::losePower);
      }
    }
  }

  /** Runs all scheduled events up to the given time. */
  void runUntil(long time) {
    while (!events.isEmpty() && events.peek().time <= time) {
      Event event = events.remove();
      now = event.time;
      event.step.run();
    }
    now = time;
  }

  private void tick(SimManager manager) {
    if (manager.isRunning()) {
      run(manager, manager::tick);
    }
    at(now + TICK_MILLIS, () -> tick(manager));
  }

  private void write() {
    for (SimManager manager : managers) {
      // There may be two leaders, one of which has not yet learned that it was replaced.
      int count = random.nextInt(4);
      for (int i = 0; i < count; i++) {
        run(
            manager,
            () -> manager.readyLeader().ifPresent(l -> l.propose(++written, Members.NONE)));
      }
    }
    at(now + random.nextInt(2 * WRITE_MILLIS), this::write);
  }

  // Network.

  /**
   * Sends a request, which may be delayed, duplicated or lost. It is dropped if the receiving
   * process exits first.
   */
  void send(SimManager from, int to, Consumer<SimManager> request) {
    SimManager target = managers.get(to);
    if (partitioned[from.id][to] || !target.isRunning() || (lossy && random.nextInt(30) == 0)) {
      return;
    }
    after(delay(), target, () -> request.accept(target));
    if (lossy && random.nextInt(30) == 0) {
      after(delay(), target, () -> request.accept(target));
    }
  }

  /** Sends a response. Unlike a request, it is also dropped if the sending process exits first. */
  void respond(SimManager from, int to, Consumer<SimManager> response) {
    int incarnation = from.incarnation();
    send(
        from,
        to,
        target -> {
          if (from.isRunning() && from.incarnation() == incarnation) {
            response.accept(target);
          }
        });
  }

  private int delay() {
    return 1 + random.nextInt(lossy && random.nextInt(20) == 0 ? 600 : 8);
  }

  /**
   * Partitions a manager from all other managers except {@code spared}, or heals that partition.
   */
  void isolate(int id, int spared, boolean isolated) {
    for (int other = 0; other < size; other++) {
      if (other != spared) {
        partitioned[id][other] = isolated;
        partitioned[other][id] = isolated;
      }
    }
  }

  void heal() {
    lossy = false;
    powerLossAffectsAll = false;
    for (boolean[] links : partitioned) {
      java.util.Arrays.fill(links, false);
    }
  }

  // Power and processes.

  void start(SimManager manager) {
    if (!manager.isRunning()) {
      run(manager, manager::start);
    }
  }

  void crash(SimManager manager) {
    trace("%s crashes", manager);
    manager.crash();
  }

  void losePower(SimManager manager) {
    trace("%s loses power", manager);
    manager.losePower();
  }

  /**
   * Schedules a power loss during one of the manager's upcoming writes. It affects either that
   * manager or the whole cluster.
   */
  void losePowerSoon(SimManager manager, boolean all) {
    manager.disk.losePowerAfter(1 + random.nextInt(24));
    powerLossAffectsAll = all;
  }
}
