package dev.skep.store.atomix.log;

import dev.skep.api.Withers;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Settings for a Raft member.
 *
 * @param nodeId this node's ID, as it appears in its certificate
 * @param directory the directory for this member's files, which must not be shared
 * @param electionTimeout how long a follower waits without contact from the leader before starting
 *     an election; the actual delay is up to twice this value
 * @param heartbeatInterval the interval between the leader's heartbeats
 * @param commandTimeout the timeout for a proposed command, whose outcome may then be unknown; it
 *     is extended by {@link #extraTimeoutFor} for large commands
 * @param segmentBytes the maximum size of a log segment; a snapshot is taken only when a whole
 *     segment can be deleted, so smaller segments keep the log short
 */
@Withers
public record RaftSettings(
    String nodeId,
    Path directory,
    Duration electionTimeout,
    Duration heartbeatInterval,
    Duration commandTimeout,
    int segmentBytes)
    implements RaftSettingsBuilder.With {
  /**
   * Maximum size of a Raft log entry. Atomix reads twice this many bytes from the file every few
   * entries, so a small limit improves performance. Larger commands are split into fragments. Never
   * lower this value, because existing logs would become unreadable.
   */
  public static final int MAX_ENTRY_BYTES = 256 << 10;

  /**
   * Maximum size of a command. It covers the largest store transaction and its envelope, with some
   * headroom.
   */
  public static final int MAX_COMMAND_BYTES = 52 << 20;

  /**
   * Time allowed for each fragment of a large command. It covers a round trip and a sync on a slow
   * disk, both for the fragment and for the entry interleaved with it.
   */
  private static final Duration TIMEOUT_PER_FRAGMENT = Duration.ofMillis(60);

  /**
   * Free disk space to reserve, in segments. Atomix writes torn entries when the disk fills up, so
   * writes stop before that happens. The reserve is checked before each fragment of a large
   * command. It must hold the next segment and a snapshot, which includes the most recent entries.
   */
  private static final int RESERVED_SEGMENTS = 5;

  /**
   * Default election timeout. In measurements with this value, a new leader was elected after 1.3
   * seconds (median) and at most 1.8 seconds, with no spurious elections.
   */
  public static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  /** Default heartbeat interval. */
  public static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(250);

  /** Returns settings with the default timeouts and segment size. */
  public static RaftSettings defaults(String nodeId, Path directory) {
    return new RaftSettings(
        nodeId, directory, ELECTION_TIMEOUT, HEARTBEAT_INTERVAL, Duration.ofSeconds(5), 8 << 20);
  }

  /** Returns the additional time allowed for a command of the given size in bytes. */
  public static Duration extraTimeoutFor(int bytes) {
    return TIMEOUT_PER_FRAGMENT.multipliedBy(bytes / MAX_ENTRY_BYTES);
  }

  /** Returns the minimum free disk space in bytes. */
  public long reserveBytes() {
    return (long) RESERVED_SEGMENTS * segmentBytes;
  }
}
