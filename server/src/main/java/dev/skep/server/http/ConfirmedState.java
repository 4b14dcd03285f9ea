package dev.skep.server.http;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Tracks when the leader last confirmed that this manager's state is current. A manager that is cut
 * off from the others does not learn about revocations, so it must stop accepting tokens. This
 * class is thread-safe, and contacts the leader only while tokens are in use.
 */
final class ConfirmedState {
  /** How long a confirmation is valid. It covers several leader elections. */
  static final Duration MAX_AGE = Duration.ofSeconds(30);

  /** The age at which a confirmation is renewed in the background. */
  private static final Duration RENEWAL_AGE = Duration.ofSeconds(5);

  private final LongSupplier nanoTime;
  private final AtomicLong confirmedAt;
  private final AtomicBoolean renewing = new AtomicBoolean();

  ConfirmedState(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.confirmedAt = new AtomicLong(nanoTime.getAsLong() - MAX_AGE.toNanos());
  }

  /** Returns whether the store's local state is recent enough to authenticate a client. */
  boolean isRecent(Store store) {
    long age = nanoTime.getAsLong() - confirmedAt.get();
    boolean recent = age < MAX_AGE.toNanos();
    if (recent && age >= RENEWAL_AGE.toNanos() && renewing.compareAndSet(false, true)) {
      // If the renewal fails, the next call repeats it.
      latest(store).whenComplete((_, _) -> renewing.set(false));
    }
    return recent;
  }

  /** Returns {@link Store#latest}, and records the confirmation. */
  CompletionStage<ClusterState> latest(Store store) {
    long started = nanoTime.getAsLong();
    return store
        .latest()
        .thenApply(state -> {
          confirmedAt.updateAndGet(previous -> started - previous > 0 ? started : previous);
          return state;
        });
  }
}
