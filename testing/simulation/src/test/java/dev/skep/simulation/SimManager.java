package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Subscription;
import dev.skep.controllers.runtime.ControllerDriver;
import dev.skep.controllers.runtime.DriverSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A simulated manager. Its store persists while its process crashes and restarts. */
final class SimManager {
  /**
   * Maximum number of driver runs without the clock advancing. Exceeding it indicates a busy loop.
   */
  private static final int MAX_RUNS_PER_INSTANT = 1_000;

  private static final long NEVER = Long.MAX_VALUE;

  private final SimWorld world;
  private final SimHost host;
  private final FaultyStore store;
  private final ManagerClock clock;
  private @Nullable ManagerProcess current;
  private boolean removed;

  SimManager(SimWorld world, SimHost host, FaultyStore store) {
    this.world = world;
    this.host = host;
    this.store = store;
    clock = new ManagerClock(world.eventQueue(), host, store::state);
  }

  SimHost host() {
    return host;
  }

  FaultyStore store() {
    return store;
  }

  ManagerClock clock() {
    return clock;
  }

  /** Returns how long the node has been continuously reachable from the leader, in milliseconds. */
  long reachableFor(Id node) {
    return world.reachability().reachableFor(node);
  }

  boolean isRunning() {
    return current != null;
  }

  void start() {
    if (current == null && host.isUp() && !removed) {
      SimProcess process = new SimProcess(world.eventQueue());
      clock.start();
      store.open(process);
      ManagerProcess started = new ManagerProcess(process);
      current = started;
      started.listen();
    }
  }

  void kill() {
    if (current != null) {
      current.end();
      current = null;
      notifyProcessExit();
    }
  }

  private void notifyProcessExit() {
    world.consensus().onProcessExit(store);
  }

  /** Stops the manager permanently. */
  void stopPermanently() {
    removed = true;
    kill();
  }

  void freeze(long millis) {
    if (current != null) {
      current.process.freeze(millis);
    }
  }

  /** Accepts a connection from an agent. */
  void accept(SimConnection.Endpoint connection) {
    if (current != null) {
      current.dispatcher.accept(connection);
    }
  }

  /** Returns the dispatcher, or empty if the manager is not running. */
  Optional<SimDispatcher> dispatcher() {
    return Optional.ofNullable(current).map(running -> running.dispatcher);
  }

  /**
   * A single instance of the manager process, from start to exit. It connects the controller driver
   * to the store and the dispatcher, as {@code skepd} does.
   */
  private final class ManagerProcess {
    private final SimProcess process;
    private final ControllerDriver driver;
    private final SimDispatcher dispatcher;
    private @Nullable Subscription watch;
    private @Nullable AutoCloseable leadership;
    private boolean runScheduled;
    private long wakeAt;
    private long timerAt = NEVER;
    private long lastRunAt = -1;
    private int runsAtSameInstant;

    ManagerProcess(SimProcess process) {
      this.process = process;
      driver =
          new ControllerDriver(
              store,
              world.controllers(),
              DriverSettings.defaults(),
              world::onDriverError,
              this::scheduleRun);
      dispatcher = new SimDispatcher(world, SimManager.this, process, this::onObservationsChanged);
    }

    void listen() {
      watch = store.watch(store.state().revision(), c -> process.run(() -> committed(c)));
      leadership = store.leadership().listen(view -> process.run(() -> onLeadershipChange(view)));
    }

    void end() {
      process.kill();
      close(watch);
      close(leadership);
    }

    private static void close(@Nullable AutoCloseable open) {
      try {
        if (open != null) {
          open.close();
        }
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }

    private void onLeadershipChange(Leadership.View view) {
      if (view.isSelf()) {
        world.trace().log(host.name(), "elected leader in term " + view.term());
      }
      driver.onLeadershipChange(view);
      dispatcher.onLeadershipChange(view);
      scheduleRun();
    }

    private void committed(CommitResult committed) {
      driver.onCommit(committed);
      dispatcher.committed(committed);
      scheduleRun();
    }

    private void onObservationsChanged() {
      driver.onObservations(dispatcher.publishObservations());
      scheduleRun();
    }

    private void scheduleRun() {
      if (!runScheduled) {
        runScheduled = true;
        process.schedule(0, this::run);
      }
    }

    private void run() {
      runScheduled = false;
      checkForBusyLoop();
      Instant now = clock.instant();
      Optional<Instant> next = driver.run(now);
      wakeAt =
          next.map(at -> world.eventQueue().millis() + Math.max(0, millisUntil(now, at)))
              .orElse(NEVER);
      setTimer();
    }

    /**
     * Schedules the wake-up timer. Most driver runs only postpone the wake-up time, so the existing
     * timer is kept and may fire early.
     */
    private void setTimer() {
      if (wakeAt < timerAt) {
        timerAt = wakeAt;
        long firesAt = wakeAt;
        process.schedule(wakeAt - world.eventQueue().millis(), () -> onTimer(firesAt));
      }
    }

    private void onTimer(long firesAt) {
      if (firesAt != timerAt) {
        return;
      }
      timerAt = NEVER;
      if (wakeAt > world.eventQueue().millis()) {
        setTimer();
      } else if (!runScheduled) {
        run();
      }
    }

    private static long millisUntil(Instant now, Instant then) {
      return Duration.between(now, then).plusNanos(999_999).toMillis();
    }

    private void checkForBusyLoop() {
      runsAtSameInstant = lastRunAt == world.eventQueue().millis() ? runsAtSameInstant + 1 : 0;
      lastRunAt = world.eventQueue().millis();
      if (runsAtSameInstant > MAX_RUNS_PER_INSTANT) {
        throw new InvariantViolation(
            "the driver does not busy-loop", "the driver keeps requesting an immediate rerun");
      }
    }
  }
}
