package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.log.CorruptLogException;
import dev.skep.store.atomix.log.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects conditions that prevent a member from working, such as data loss or a full disk, and
 * describes how to fix them.
 */
final class MemberHealth {
  private final RaftFiles files;
  private final PeerRequestFilter requestFilter;
  private final Duration timeout;
  private volatile long leaderSeenAtNanos = System.nanoTime();
  private volatile @Nullable String startupError;

  /**
   * Creates a health checker.
   *
   * @param timeout how long the cluster must be without a leader before missing data raises an
   *     alarm; with a leader, the data is replicated again automatically
   */
  MemberHealth(RaftFiles files, PeerRequestFilter requestFilter, Duration timeout) {
    this.files = files;
    this.requestFilter = requestFilter;
    this.timeout = timeout;
  }

  /**
   * Checks for data loss before the member starts. In a multi-member cluster, the member recovers
   * the lost data from its peers before it participates fully. In a single-member cluster, data
   * loss is reported as an error.
   *
   * @param onlyVoter whether this member is the only known voter
   * @throws CorruptLogException if no other member can provide the lost data
   */
  void checkAtStartup(StartMode mode, boolean onlyVoter) throws IOException {
    switch (files.recoveredState().startupAction(mode instanceof StartMode.Bootstrap, onlyVoter)) {
      case BOOTSTRAP -> files.hardStateStore().initialize(0);
      case RESUME -> {}
      case AWAIT_READMISSION -> requestFilter.requireAdmission();
      case FAIL -> {
        CorruptLogException corruption = files.unrecoverableLossError();
        startupError = corruption.getMessage();
        throw corruption;
      }
    }
  }

  /**
   * Adds the directory and recovery instructions to a fatal error that was caused by an I/O
   * failure. Returns other errors unchanged.
   */
  static Throwable withRecoveryHint(Throwable error, Path directory) {
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException) {
        return new IOException(
            "%s: %s: %s; check the disk, then restart skepd"
                .formatted(directory, error.getMessage(), cause.getMessage()),
            error);
      }
    }
    return error;
  }

  /** Records that the cluster currently has a leader. */
  void recordLeaderSeen() {
    leaderSeenAtNanos = System.nanoTime();
  }

  /**
   * Returns a user-facing description of the problem that requires operator action, including its
   * location and fix, or empty if the member is healthy. This method is fast and may be called from
   * any thread.
   */
  Optional<String> alarmMessage() {
    return Optional.ofNullable(startupError)
        .or(files.disk()::checkFreeSpace)
        .or(this::dataLossMessage);
  }

  /**
   * Returns a description of the lost data if it currently cannot be recovered from another
   * manager.
   */
  private Optional<String> dataLossMessage() {
    LogPosition lost = files.hardStateStore().hardState().lost();
    if (System.nanoTime() - leaderSeenAtNanos < timeout.toNanos()
        || (requestFilter.isAdmitted() && lost.equals(LogPosition.NONE))) {
      return Optional.empty();
    }
    return Optional.of(
        files.directory()
            + (requestFilter.isAdmitted()
                ? ": committed changes up to Raft log entry "
                    + lost.index()
                    + " are missing from the disk. Start the other managers so that this manager"
                    + " can recover the changes from them. If those managers are permanently lost,"
                    + " run 'skep swarm init --force-new-cluster' on the most up-to-date remaining"
                    + " manager; changes that only the lost managers had will be discarded"
                : " is empty because this manager is new or has lost its disk. It is waiting to be"
                    + " admitted to the cluster, which requires a majority of all managers, not"
                    + " counting this one, to be online and reachable from this node"));
  }
}
