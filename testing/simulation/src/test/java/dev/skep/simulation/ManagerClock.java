package dev.skep.simulation;

import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;

/**
 * A simulated manager's clock, which also timestamps its commits. It reads the host clock once at
 * process start and at the start of each term, and advances from there. Within a term, it never
 * moves backward and is never earlier than the time of the cluster state.
 */
final class ManagerClock implements InstantSource {
  private final EventQueue eventQueue;
  private final Supplier<ClusterState> state;
  private final SimHost host;
  private long term;
  private long offsetMillis;

  /**
   * Creates a clock.
   *
   * @param state supplies the manager's current state
   */
  ManagerClock(EventQueue eventQueue, SimHost host, Supplier<ClusterState> state) {
    this.eventQueue = eventQueue;
    this.host = host;
    this.state = state;
  }

  /** Initializes the clock from the host clock when the process starts. */
  void start() {
    offsetMillis = host.clockOffset();
  }

  /** Sets the clock for a term that this manager leads. Its state may not include that term yet. */
  void startTerm(long newTerm, Instant time) {
    term = newTerm;
    offsetMillis = Duration.between(eventQueue.now(), time).toMillis();
  }

  @Override
  public Instant instant() {
    ClusterState current = state.get();
    if (current.term() > term) {
      term = current.term();
      start();
    }
    Instant time = eventQueue.now().plusMillis(offsetMillis);
    Instant earliest = current.time();
    if (current.term() == term && time.isBefore(earliest)) {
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
