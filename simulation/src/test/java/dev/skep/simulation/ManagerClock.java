package dev.skep.simulation;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * A simulated manager's clock, which also timestamps its commits. It reads the host clock once at
 * process start and advances from there. It never moves backward within one process and is never
 * earlier than the time of the cluster state.
 */
final class ManagerClock implements InstantSource {
  private final EventQueue eventQueue;
  private final Supplier<Instant> floor;
  private long offsetMillis;

  /**
   * Creates a clock.
   *
   * @param floor supplies the commit time of the manager's current state
   */
  ManagerClock(EventQueue eventQueue, Supplier<Instant> floor) {
    this.eventQueue = eventQueue;
    this.floor = floor;
  }

  /** Initializes the clock from the host clock when the process starts. */
  void start(long hostOffsetMillis) {
    offsetMillis = hostOffsetMillis;
  }

  @Override
  public Instant instant() {
    Instant time = eventQueue.now().plusMillis(offsetMillis);
    Instant earliest = floor.get();
    if (time.isBefore(earliest)) {
      // Continue from the state's time. Otherwise, all timers would stall until the clock caught
      // up.
      offsetMillis = Duration.between(eventQueue.now(), earliest).toMillis();
      return earliest;
    }
    return time;
  }

  /** Moves the clock forward, as happens when a suspended process resumes. */
  void jump(long millis) {
    offsetMillis += millis;
  }
}
