package dev.skep.server.leader.runtime;

import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import java.util.Optional;
import java.util.Set;

/**
 * Background work that performs I/O and runs only on the leader. The {@link LeaderTaskRunner} runs
 * one {@link Activity} for each key, on its own thread, until the key or the term ends.
 *
 * <p>Every manager creates every task, so the constructor, {@link #keys} and {@link #affects} must
 * not load a feature's libraries. The last two run on the store's threads and must not block.
 *
 * @param <K> identifies one unit of work, such as a Git source; must implement {@code equals}. Its
 *     string form appears in the daemon log.
 */
public interface LeaderTask<K> {
  /** Returns the name in thread names, logs and metrics, such as {@code git-sync}. */
  String name();

  /** Returns the keys that need work in a state. A task without keys has no threads. */
  Set<K> keys(ClusterState state);

  /**
   * Returns whether a change can add or remove a key, or give an activity something to do. If so,
   * the runner reads the keys again and wakes up all activities of this task.
   *
   * @param state the state after the commit that contains the change
   */
  boolean affects(Change change, ClusterState state);

  /**
   * Returns the only key that a change concerns, or empty if it can concern others or can add or
   * remove a key. The runner then wakes up only that key's activity. Override this method if the
   * task can have thousands of keys.
   */
  default Optional<K> onlyAffectedKey(Change change, ClusterState state) {
    return Optional.empty();
  }

  /**
   * Creates the activity of a key, on the thread that runs its steps. An earlier activity of the
   * same key on this manager has ended by then, even if it belonged to an earlier term.
   */
  Activity start(K key, TermContext context);

  /**
   * Receives a callback, once, for a task whose keys depend on more than the cluster state. Running
   * it has the effect of a change that affects the task. Do not hold a lock while you run it.
   */
  default void onKeysChanged(Runnable callback) {}

  /** Returns whether the steps compute for so long that they would delay other virtual threads. */
  default boolean needsPlatformThread() {
    return false;
  }

  /** The work for one key in one term. Its fields are lost in an election. */
  @FunctionalInterface
  interface Activity {
    /**
     * Reads the state and performs the next piece of work, if there is any. The step may block. It
     * can be called earlier than it requested, and must then find out that nothing is due.
     *
     * <p>After any exception, the runner logs it and calls this method again with a backoff.
     *
     * @return when to run the next step
     * @throws InterruptedException if the key or the term has ended
     */
    NextStep step() throws InterruptedException;

    /**
     * Receives each change that {@linkplain LeaderTask#affects affects} the task, before the
     * wake-up. This method runs on a store thread, concurrently with the steps, and must not block.
     */
    default void observe(Change change) {}

    /**
     * Removes what the steps left behind. The runner calls this once after the last step, but only
     * if the key has ended and the term has not. The context is usable again, and the thread is
     * interrupted when the term ends. An exception is logged and not retried.
     */
    default void cleanUp() throws InterruptedException {}
  }
}
