package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.model.Node.Departure;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.DepartureAck;
import dev.skep.api.wire.agent.SessionMessage.DepartureNotice;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Announces to the leader that the daemon is about to exit, and waits for its permission. The
 * notice is repeated, so the announcement survives reconnections and elections.
 */
final class DepartureAnnouncer {
  /**
   * Time without a response after which there is probably no leader with a quorum. It allows for an
   * election and a reconnection. It is also the total time that a restart waits.
   */
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  /**
   * Maximum time that a shutdown waits for its tasks. The {@code TimeoutStopSec} of the systemd
   * unit must be longer.
   */
  static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration REPEAT_INTERVAL = Duration.ofMillis(100);

  private final Departure.Kind kind;
  private final Consumer<SessionMessage> sender;
  private final LongSupplier nanoTime;
  private final CountDownLatch complete = new CountDownLatch(1);
  private volatile long lastResponseNanos;
  private volatile boolean extended;

  /**
   * Creates an announcer.
   *
   * @param sender sends a message to the leader, or drops it if there is no session
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  DepartureAnnouncer(Departure.Kind kind, Consumer<SessionMessage> sender, LongSupplier nanoTime) {
    this.kind = kind;
    this.sender = sender;
    this.nanoTime = nanoTime;
    this.lastResponseNanos = nanoTime.getAsLong();
  }

  Departure.Kind kind() {
    return kind;
  }

  /** Handles a response of the leader. Can be called from any thread. */
  void onAck(DepartureAck ack) {
    lastResponseNanos = nanoTime.getAsLong();
    if (ack.complete() && (extended || !ack.extendsLeases())) {
      complete.countDown();
    }
  }

  /** Handles leases that the agent has stored. Can be called from any thread. */
  void onGrant(LeaseGrant grant) {
    extended = grant.extension() != null;
  }

  /** Blocks until the leader allows the exit, and returns false if a timeout expires first. */
  boolean announce() throws InterruptedException {
    long start = nanoTime.getAsLong();
    Duration timeout = kind == Departure.Kind.SHUTDOWN ? SHUTDOWN_TIMEOUT : RESPONSE_TIMEOUT;
    while (!hasElapsed(timeout, start) && !hasElapsed(RESPONSE_TIMEOUT, lastResponseNanos)) {
      sender.accept(new DepartureNotice(kind));
      if (complete.await(REPEAT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        return true;
      }
    }
    return false;
  }

  private boolean hasElapsed(Duration duration, long sinceNanos) {
    return nanoTime.getAsLong() - sinceNanos >= duration.toNanos();
  }
}
