package dev.skep.api.store;

import dev.skep.api.Id;
import java.util.Optional;
import java.util.function.Consumer;

/** Reports which manager is the Raft leader, as seen by the local member. */
public interface Leadership {
  /** Returns the current leadership state as seen by the local member. */
  View view();

  /**
   * Registers a leadership listener. It is called with the current state and then with every
   * change, sequentially and in order. Duplicate notifications within a term are suppressed. Close
   * the returned handle to unregister the listener.
   */
  AutoCloseable listen(Consumer<View> listener);

  /**
   * The leadership state at one point in time.
   *
   * @param term the leader's term, to which controller transactions are bound
   * @param leader the leader's node ID, or empty if there is no leader
   * @param isSelf whether this member is the leader and has applied its first write of the term
   */
  record View(long term, Optional<Id> leader, boolean isSelf) {
    /** Returns the initial view, in which no leader is known. */
    public static View none() {
      return new View(0, Optional.empty(), false);
    }
  }
}
