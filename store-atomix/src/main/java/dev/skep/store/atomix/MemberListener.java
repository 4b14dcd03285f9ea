package dev.skep.store.atomix;

/**
 * Receives notifications when a manager is removed from the cluster or its store fails.
 * Implementations must not block.
 */
public interface MemberListener {
  /**
   * Called when this manager has been removed from the cluster. The listener should close the store
   * and delete its files.
   */
  void onRemoved();

  /**
   * Called when the store has stopped after a fatal error, such as a disk failure or data written
   * by a newer version of skep. The exception message is written for operators.
   */
  void onFailed(Throwable cause);
}
