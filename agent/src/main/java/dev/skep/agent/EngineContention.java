package dev.skep.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that several stacks are changing containers, and then limits the concurrency of each. The
 * engine shares the processors among requests, so a stack that replaces one task would otherwise
 * get a ninth of them while another replaces eight. Thread-safe.
 */
final class EngineContention {
  /** Time for which a change counts. It spans the delays between the steps of a rolling update. */
  static final Duration WINDOW = Duration.ofSeconds(10);

  private final Supplier<Instant> clock;
  private final int share;
  private @Nullable String lastOwner;
  private Instant lastChange = Instant.MIN;

  /** The time of the latest change by an owner other than {@link #lastOwner}. */
  private Instant lastOtherChange = Instant.MIN;

  EngineContention(Supplier<Instant> clock, int processors) {
    this.clock = clock;
    // Two stacks keep the processors busy, and one slow request does not block a stack.
    this.share = Math.max(2, processors / 2);
  }

  /** Records that a stack or stack group creates, starts, stops, or removes a container. */
  synchronized void recordChange(String owner) {
    if (!owner.equals(lastOwner)) {
      lastOwner = owner;
      lastOtherChange = lastChange;
    }
    lastChange = clock.get();
  }

  /** Returns how many tasks of one stack can be processed concurrently now. */
  synchronized int limit() {
    Instant now = clock.get();
    // The second condition ends the limit if the clock has been set back.
    boolean contended = lastOtherChange.isAfter(now.minus(WINDOW)) && !lastOtherChange.isAfter(now);
    return contended ? share : Integer.MAX_VALUE;
  }
}
