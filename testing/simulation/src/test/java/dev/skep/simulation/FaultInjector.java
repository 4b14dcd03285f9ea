package dev.skep.simulation;

import java.util.List;

/**
 * Injects random faults until the simulation enters its fault-free phase. The seed determines their
 * frequency and severity.
 */
final class FaultInjector {
  private static final long MAX_CLOCK_SKEW = 60_000;

  private final SimWorld world;
  private final long minInterval;
  private final long maxInterval;
  private final double severity;
  private final List<Fault> faultKinds =
      List.of(
          new Fault(2, this::crashAgent),
          new Fault(1, this::shrink),
          new Fault(2, this::crashHost),
          new Fault(2, this::stopEngine),
          new Fault(1, this::deleteVolumes),
          new Fault(2, this::crashManager),
          new Fault(2, this::freeze),
          new Fault(2, this::changeLeader),
          new Fault(2, this::outage),
          new Fault(5, this::partition),
          new Fault(2, this::degradeNetwork),
          new Fault(4, this::degradeStore),
          new Fault(2, this::jumpClock),
          new Fault(1, this::setClock));
  private long faults;

  /** A kind of fault, which is selected with a probability proportional to its weight. */
  private record Fault(int weight, Runnable inject) {}

  FaultInjector(SimWorld world) {
    this.world = world;
    SimRandom random = world.faultRandom();
    maxInterval = random.pick(List.of(6_000L, 15_000L, 40_000L));
    minInterval = maxInterval / 10;
    severity = random.pick(List.of(0.02, 0.15, 0.4));
    world.faultSettings().startFailureRate = random.pick(List.of(0.0, 0.05, 0.15));
    world.faultSettings().pullStallRate = random.pick(List.of(0.0, 0.0, 0.01, 0.1));
    world.faultSettings().earlyExitRate = random.pick(List.of(0.0, 0.1, 0.3));
    world.faultSettings().brokenImage = random.pick(List.of("", "", SpecGenerator.image(0)));
  }

  long faults() {
    return faults;
  }

  void scheduleNext() {
    world
        .eventQueue()
        .schedule(world.faultRandom().between(minInterval, maxInterval), this::inject);
  }

  private void inject() {
    if (world.isFaultFree()) {
      return;
    }
    faults++;
    world.faultRandom().weighted(faultKinds, Fault::weight).inject().run();
    scheduleNext();
  }

  private void note(String source, String message) {
    world.trace().log("! " + source, message);
  }

  private void crashAgent() {
    SimHost host = world.faultRandom().pick(world.hosts());
    note(host.name(), "agent crashes");
    host.stopAgent();
    // Occasionally keep the agent down for much longer than the grace period of a reachable host.
    after(200, world.faultRandom().withProbability(0.3) ? 70_000 : 20_000, host::startAgent);
  }

  /** Reduces the resources of a virtual machine while its containers keep running. */
  private void shrink() {
    SimHost host = world.faultRandom().pick(world.hosts());
    note(host.name(), "loses CPU and memory capacity");
    host.resize(SimWorld.machine(world.faultRandom(), host.name(), 2, 2));
    host.stopAgent();
    after(200, 1_500, host::startAgent);
  }

  private void crashHost() {
    SimHost host = world.faultRandom().pick(world.hosts());
    if (host.isUp()) {
      boolean losesContainers = world.faultRandom().withProbability(0.3);
      note(host.name(), "loses power" + (losesContainers ? " and its containers" : ""));
      world.managerAt(host.name()).ifPresent(SimManager::kill);
      host.crash(losesContainers);
      if (world.faultRandom().withProbability(0.3)) {
        host.resize(SimWorld.machine(world.faultRandom(), host.name()));
      }
      // Occasionally keep the host down for long enough that its tasks are orphaned.
      after(
          500, world.faultRandom().withProbability(0.2) ? 240_000 : 70_000, () -> world.boot(host));
    }
  }

  private void stopEngine() {
    SimHost host = world.faultRandom().pick(world.hosts());
    if (host.engine().isAvailable()) {
      boolean liveRestore = world.faultRandom().withProbability(0.5);
      note(host.name(), "engine stops" + (liveRestore ? " with live restore" : ""));
      host.engine().beginOutage(liveRestore);
      after(
          500, world.faultRandom().withProbability(0.5) ? 8_000 : 70_000, host.engine()::endOutage);
    }
  }

  /** Deletes all unused volumes of a host along with their guards, and may create them again. */
  void deleteVolumes() {
    SimHost host = world.faultRandom().pick(world.hosts());
    if (host.isUp() && host.engine().isAvailable()) {
      for (SimVolume volume : host.engine().pruneVolumes(world.faultSettings().removesGuards)) {
        note(host.name(), "a user deletes volume " + volume.name);
        world.invariants().onVolumeDeleted(host, volume);
        if (world.faultSettings().removesGuards && world.faultRandom().withProbability(0.3)) {
          note(host.name(), "a user creates volume " + volume.name + " again");
          host.engine().createCopy(volume.name, "").recreated = true;
        }
      }
    }
  }

  private void crashManager() {
    crash(world.faultRandom().pick(world.managers()));
  }

  void crash(SimManager manager) {
    note(manager.host().name(), "manager crashes");
    manager.kill();
    after(200, 15_000, manager::start);
  }

  private void freeze() {
    long millis = world.faultRandom().between(500, 10_000);
    if (world.faultRandom().withProbability(0.5)) {
      SimManager manager = world.faultRandom().pick(world.managers());
      note(manager.host().name(), "manager freezes for " + millis + " ms");
      manager.freeze(millis);
      disturbLeader(millis);
    } else {
      SimHost host = world.faultRandom().pick(world.hosts());
      note(host.name(), "agent freezes for " + millis + " ms");
      host.freezeAgent(millis);
    }
  }

  void changeLeader() {
    note("managers", "forced election");
    world.consensus().elect();
  }

  private void outage() {
    ManagerOutage.begin(world);
  }

  private void partition() {
    Partition partition = Partition.random(world);
    note("network", partition.description() + ", " + partition.links().size() + " links cut");
    world.network().cut(partition.links());
    after(
        1_000,
        30_000,
        () -> {
          note("network", partition.description() + " healed");
          world.network().heal(partition.links());
        });
  }

  private void degradeNetwork() {
    FaultSettings settings = world.faultSettings();
    settings.messageLossRate = severity / 5;
    settings.duplicationRate = severity;
    settings.latency = world.faultRandom().between(5, 2_000);
    note("network", "degraded; messages take up to " + settings.latency + " ms");
    after(2_000, 30_000, settings::resetNetwork);
    disturbLeader(30_000);
  }

  private void degradeStore() {
    FaultSettings settings = world.faultSettings();
    settings.conflictRate = severity;
    settings.unknownOutcomeRate = severity;
    settings.noLeaderRate = severity;
    settings.commitTime = world.faultRandom().between(5, 1_500);
    note("managers", "store degraded; commits take up to " + settings.commitTime + " ms");
    after(2_000, 40_000, settings::resetStore);
    disturbLeader(40_000);
  }

  /** Moves a manager's clock forward, as if its machine had been suspended. */
  private void jumpClock() {
    SimManager manager =
        world
            .consensus()
            .leader()
            .filter(leader -> world.faultRandom().withProbability(0.7))
            .flatMap(s -> world.managerAt(s.host().name()))
            .orElseGet(() -> world.faultRandom().pick(world.managers()));
    long millis = world.faultRandom().between(100, 120_000);
    note(manager.host().name(), "clock jumps forward by " + millis + " ms");
    manager.clock().jump(millis);
    disturbLeader(0);
    world.reachability().reset();
  }

  /**
   * Sets a host's clock forward or backward. Only processes that start afterward see the change.
   */
  private void setClock() {
    SimHost host = world.faultRandom().pick(world.hosts());
    host.setClockOffset(world.faultRandom().between(-MAX_CLOCK_SKEW, MAX_CLOCK_SKEW));
    note(host.name(), "clock offset set to " + host.clockOffset() + " ms");
  }

  private void disturbLeader(long millis) {
    FaultSettings settings = world.faultSettings();
    settings.leaderDisturbedUntil =
        Math.max(settings.leaderDisturbedUntil, world.eventQueue().millis() + millis);
  }

  private void after(long minDelay, long maxDelay, Runnable repair) {
    world.eventQueue().schedule(world.faultRandom().between(minDelay, maxDelay), repair);
  }
}
