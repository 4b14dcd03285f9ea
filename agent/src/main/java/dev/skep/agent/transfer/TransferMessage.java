package dev.skep.agent.transfer;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages of a volume transfer. Each one is a frame of a {@link TransferLink}, as JSON. */
public sealed interface TransferMessage {
  /**
   * Sent by a node at the start of a connection and then regularly, to show that it is alive. A
   * manager sends it to renew a {@link PassLease}.
   */
  record Heartbeat() implements TransferMessage {}

  /** Sent by a node instead of any other message. The connection then ends. */
  record Failure(String message) implements TransferMessage {}

  /** Sent instead of a {@link Failure} if the data connection of a pass has failed. */
  record PeerLost(String cause) implements TransferMessage {}

  /**
   * Asks a node for its {@link Usage}.
   *
   * @param original whether the node has the original, as opposed to a copy or nothing
   */
  record Measure(String volume, boolean original) implements TransferMessage {}

  /**
   * The response to {@link Measure}.
   *
   * @param usedBytes the disk usage of the original or of an incomplete copy
   * @param availableBytes the space below the node's disk limit
   * @param rootOwner the host's IDs of the root user of containers, as {@code UID.GID}
   */
  record Usage(long usedBytes, long availableBytes, String rootOwner) implements TransferMessage {}

  /**
   * Makes a node the source of a pass.
   *
   * @param live whether writers may run
   * @param bytesPerSecond the bandwidth limit, or 0 for none
   * @param capture the ID of the standby capture to read, or null to read the volume itself
   * @param ticket opens the connection to the target, or is null if the manager relays the data
   */
  record Send(
      String volume,
      boolean live,
      long bytesPerSecond,
      @Nullable Id capture,
      @Nullable DataTicket ticket)
      implements TransferMessage {
    /** Creates a request without a ticket. */
    public Send(String volume, boolean live, long bytesPerSecond, @Nullable Id capture) {
      this(volume, live, bytesPerSecond, capture, null);
    }

    /** Returns the request for a pass that uses a data connection. */
    public Send withTicket(DataTicket issued) {
      return new Send(volume, live, bytesPerSecond, capture, issued);
    }
  }

  /**
   * Makes a node the target of a pass, if it has an incomplete volume with the ID {@code copy}.
   *
   * @param token orders the requests. A node rejects a lower one than it has seen for the volume.
   * @param limited whether the source has a bandwidth limit, which only rsync observes
   * @param keep the round that the copy must not lose, or null for its newest one
   * @param round the round that the copy holds after the pass, or null for a pass of a move
   * @param ticket opens the connection to the source, or is null if the manager relays the data
   */
  record Receive(
      String volume,
      String copy,
      long token,
      boolean live,
      boolean limited,
      @Nullable Id keep,
      @Nullable HeldRound round,
      @Nullable DataTicket ticket)
      implements TransferMessage {
    /** Creates a request without a ticket. */
    public Receive(
        String volume,
        String copy,
        long token,
        boolean live,
        boolean limited,
        @Nullable Id keep,
        @Nullable HeldRound round) {
      this(volume, copy, token, live, limited, keep, round, null);
    }

    /** Returns the request for a pass that uses a data connection. */
    public Receive withTicket(DataTicket issued) {
      return new Receive(volume, copy, token, live, limited, keep, round, issued);
    }
  }

  /**
   * Sent by the source before the stream that lists its files.
   *
   * @param bootId identifies the boot of the source's kernel
   * @param clockOffsetMillis the wall clock minus the monotonic clock, which only a step changes
   * @param settledSeconds the epoch second before which a ctime proves that any later write changes
   *     it, or 0 if no ctime does
   * @param sendsPages whether the source has a {@link SparseSender}, which version 0.2.0 lacks
   */
  record Listing(String bootId, long clockOffsetMillis, long settledSeconds, boolean sendsPages)
      implements TransferMessage {
    /** Creates the listing of a source of this version. */
    public Listing(String bootId, long clockOffsetMillis, long settledSeconds) {
      this(bootId, clockOffsetMillis, settledSeconds, true);
    }
  }

  /**
   * Sent by the target before a stream of file names. Both nodes then run rsync for those files.
   *
   * @param linked whether the files have hard links
   * @param sparse whether the files have holes
   * @param doneBytes the size of the files in the earlier batches
   * @param totalBytes the size of the files in all batches
   * @param pages whether a {@link SparseSender} first sends the content, so that rsync copies only
   *     the metadata
   */
  record Batch(boolean linked, boolean sparse, long doneBytes, long totalBytes, boolean pages)
      implements TransferMessage {
    /** Creates a batch whose content rsync copies. */
    public Batch(boolean linked, boolean sparse, long doneBytes, long totalBytes) {
      this(linked, sparse, doneBytes, totalBytes, false);
    }
  }

  /**
   * Sent after a batch by the target and then by the source, if its rsync has succeeded. The source
   * then sends a stream with the checksums of the batch.
   *
   * @param abandoned whether the target's rsync gave up because a directory changed during a live
   *     pass. The source then ignores the exit code of its rsync.
   * @param errors the error output of the target's rsync if it has failed, or an empty string
   */
  record BatchDone(boolean abandoned, String errors) implements TransferMessage {
    static final BatchDone SUCCESS = new BatchDone(false, "");

    public BatchDone {
      errors = Immutable.string(errors);
    }
  }

  /**
   * Sent by a node to the manager. The target reports only {@code checkedBytes}.
   *
   * @param checkedBytes the bytes of the current batch that the node has read for checksums
   */
  record Copied(long doneBytes, long totalBytes, long checkedBytes) implements TransferMessage {}

  /**
   * Sent by the target to the manager at the end of a successful pass.
   *
   * @param changedBytes the size of the files in all batches
   * @param receivedBytes the bytes that the source has sent, or 0 from version 0.1.0
   */
  record PassDone(long changedBytes, long receivedBytes) implements TransferMessage {}

  /**
   * Sent by the target to the manager when it has become the only writer of the copy. The manager
   * responds with the same message, or starts to relay the data. The target waits for that, so a
   * request that arrives after the manager has given up has no effect.
   */
  record Accepted() implements TransferMessage {}

  /**
   * Sent by the target instead of a {@link Failure} if a round does not fit on its disk.
   *
   * @param shortage describes what is missing
   */
  record RoundTooLarge(String shortage) implements TransferMessage {}

  /**
   * Sent by the target of a round before a stream with the CRC-32C of each requested page that its
   * copy has. The source responds with a stream of the other pages. See {@link PagePatcher}.
   *
   * @param path the path of a {@link ListedFile}
   * @param offset the position of the first page in bytes
   */
  record ComparePages(String path, long offset, int pages) implements TransferMessage {}

  /**
   * Sent by the target of a round before a stream of {@link RedoWriter#request} lines. The source
   * responds with a stream that has the {@link RedoLog}. Only data connections carry this message.
   *
   * @param maxBytes the largest log that the target accepts
   */
  record RequestChanges(long maxBytes) implements TransferMessage {}

  /** A complete state of a standby copy, with the ID, time, and mark of its capture. */
  record HeldRound(Id capture, Instant capturedAt, @Nullable VolumeMark mark) {
    /** Creates a round whose primary was not marked. */
    public HeldRound(Id capture, Instant capturedAt) {
      this(capture, capturedAt, null);
    }
  }

  /** Asks a node for the {@link Rounds} of a standby copy. */
  record ListRounds(String volume, String copy, long token) implements TransferMessage {}

  /** The response to {@link ListRounds}, with the newest round first. */
  record Rounds(List<HeldRound> rounds) implements TransferMessage {}

  /**
   * Makes a round the data of a standby copy.
   *
   * @param changed whether its files may have been changed since
   */
  record Promote(String volume, String copy, long token, Id round, boolean changed)
      implements TransferMessage {}

  /** Reports that a round of a standby copy is committed, so that no earlier one is needed. */
  record RoundCommitted(String volume, String copy, Id round) implements TransferMessage {}

  /**
   * Turns an outdated copy of at most the given generation into a standby copy.
   *
   * @param round the round that its files become, or null if they may be given up
   */
  record CreateFromPrevious(String volume, String copy, long generation, @Nullable HeldRound round)
      implements TransferMessage {}

  /** Renames a volume, unless it is the bound copy of the given generation or a later one. */
  record Rename(String volume, String newName, long generation) implements TransferMessage {}

  /**
   * Asks a node to turn the incomplete copy with an ID into a complete volume with another name.
   */
  record SetAside(String volume, String copy, String newName) implements TransferMessage {}

  /**
   * Fails unless a volume has a stamp, has not been modified since it received that stamp, and has
   * no running writer.
   */
  record CheckUnchanged(String volume, VolumeStamp stamp) implements TransferMessage {}

  /** The response to a request that has succeeded and has no result. */
  record Succeeded() implements TransferMessage {}

  /**
   * Makes a node capture volumes. It responds with {@link CaptureDone} or {@link CaptureSkipped}.
   *
   * @param stamps the stamp that a volume must have, by name; a volume without an entry needs none
   * @param token the node rejects a lower one than it has seen for a capture
   * @param prepareOnly whether to stop before the pause, and respond with {@link Succeeded}
   */
  record Capture(
      List<String> volumes,
      Map<String, VolumeStamp> stamps,
      CapturePurpose purpose,
      Id id,
      long token,
      Duration maxPause,
      boolean prepareOnly)
      implements TransferMessage {}

  /**
   * Describes a valid capture.
   *
   * @param offset the capture has every write until this long after the request arrived
   * @param pause how long the writers were frozen
   */
  record CaptureDone(Id id, Duration offset, Duration pause, Map<String, Directory> volumes)
      implements TransferMessage {
    /** The path of a volume's captured files, and their disk usage. */
    public record Directory(String path, long bytes) {}
  }

  /**
   * Explains why no capture was taken. The manager derives the reason, so that a node cannot choose
   * the remedies that users see.
   *
   * @param volume the affected volume, or empty for all
   * @param detail the shortage of space, the name of a container, or empty
   * @param bytes the size of the files that a pause had to read
   * @param files the number of those files
   */
  record CaptureSkipped(Cause cause, String volume, String detail, long bytes, long files)
      implements TransferMessage {
    /** The kinds of problems. */
    public enum Cause {
      /** The node has no complete volume with the name. */
      MISSING,
      /** The engine does not hold the volume's files. */
      NOT_LOCAL,
      /** The volume lacks the stamp, or was replaced. */
      OTHER_INSTANCE,
      /** The capture would cause disk pressure. */
      NO_SPACE,
      /** A process that was not frozen has changed the volume, or may have. */
      DISTURBED,
      /** The pause has reached the requested limit. */
      PAUSE_TOO_LONG,
      /** The pause has reached the limit that a health check sets. */
      HEALTH_CHECK_AT_RISK
    }
  }

  /** Asks a node whether the captures of volumes are valid and have an ID. */
  record CheckCapture(List<String> volumes, CapturePurpose purpose, Id id)
      implements TransferMessage {}

  /** The response to {@link CheckCapture}. */
  record CaptureValidity(boolean valid) implements TransferMessage {}

  /** Increments the counter of a volume that has a stamp, unless it is below the expected value. */
  record Mark(String volume, VolumeStamp stamp, long expected) implements TransferMessage {}

  /** The response to {@link Mark}, with the new value of the counter, or 0 if it is unchanged. */
  record Marked(long position) implements TransferMessage {}
}
