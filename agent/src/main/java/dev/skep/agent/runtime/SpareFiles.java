package dev.skep.agent.runtime;

import java.util.function.BooleanSupplier;

/**
 * The files on the disk for volumes that skep can write again: captures, the spare state of a
 * standby copy, and the data of a copy that is still being written. Implementations are
 * thread-safe.
 */
@FunctionalInterface
public interface SpareFiles {
  /** The files of a node that has none. */
  SpareFiles NONE = _ -> false;

  /**
   * Deletes the files one directory after another, even if a transfer or a backup is using them.
   * Blocks for at most a few seconds, after which the deletion continues in the background.
   *
   * @param needsSpace returns whether to delete another directory; any thread can call it
   * @return whether anything has been deleted during the call, or is still being deleted
   */
  boolean delete(BooleanSupplier needsSpace);
}
