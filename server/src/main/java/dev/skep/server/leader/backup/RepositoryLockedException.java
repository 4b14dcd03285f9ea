package dev.skep.server.leader.backup;

import dev.skep.server.leader.volume.VolumeException;
import java.util.Optional;

/** Thrown when the lock of another restic process blocks a command. */
final class RepositoryLockedException extends VolumeException {
  private static final long serialVersionUID = 1L;

  private final String hostname;

  /** Creates an exception for a lock that was created on the given host. */
  RepositoryLockedException(VolumeException failure, String hostname) {
    super(String.valueOf(failure.getMessage()), false);
    this.hostname = hostname;
  }

  /** Returns the container that created the lock, or empty if skep did not start it. */
  Optional<LockOwner> owner() {
    return LockOwner.parse(hostname);
  }
}
