package dev.skep.server.cluster.membership.manager;

import dev.skep.api.store.Store;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The clock that the leader uses for decisions. It is monotonic within this process and is never
 * behind the last commit, which may have been timestamped by another host.
 *
 * @param clock the underlying clock, which also timestamps this manager's commits
 */
record StoreClock(Store store, MonotonicClock clock) implements InstantSource {
  @Override
  public Instant instant() {
    clock.advanceTo(store.state().time());
    return clock.instant();
  }
}
