package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Copies the files of a volume from one node to another in passes. Each pass reads only the files
 * that changed since the last complete pass.
 *
 * <p>The nodes keep the checkpoint, outside the volume's data. Any pass under any leader therefore
 * continues where the last one stopped, and a final pass is correct without an earlier live pass.
 */
public interface VolumeTransfer {
  /**
   * Runs one pass, and blocks until it ends. An interrupt stops the pass on both nodes.
   *
   * <p>The target writes only to an existing incomplete volume with the request's copy ID. It runs
   * one pass at a time for each volume, and rejects a lower term than it has seen.
   *
   * @param onProgress called from any thread, and must not block
   * @throws VolumeException if the pass fails, in which case the source is unchanged
   */
  Result copy(Request request, Consumer<Progress> onProgress) throws InterruptedException;

  /**
   * Returns the space that a copy still needs, and the space that the target may use. The volume
   * need not exist on the target.
   *
   * @throws VolumeException also if a node has no usable rsync, or if the copy would differ because
   *     of a mount inside the volume or of the engines' user namespaces
   */
  Space measure(String volume, Id source, Id target) throws InterruptedException;

  /**
   * The parameters of one pass.
   *
   * @param copy the ID with which the target's volume was created
   * @param term the Raft term of the leader that runs the pass
   * @param bytesPerSecond the bandwidth limit, or 0 for none
   * @param keep the round that a standby copy must still hold, as for {@link StandbyCopies#send}.
   *     The first pass sets it aside, so a live pass keeps that work out of the final one.
   */
  record Request(
      String volume,
      Id source,
      Id target,
      String copy,
      long term,
      Pass pass,
      long bytesPerSecond,
      Optional<Id> keep) {
    /** Creates a request that names no round to keep. */
    public Request(
        String volume,
        Id source,
        Id target,
        String copy,
        long term,
        Pass pass,
        long bytesPerSecond) {
      this(volume, source, target, copy, term, pass, bytesPerSecond, Optional.empty());
    }
  }

  /** The kind of a pass. */
  enum Pass {
    /** Writers may run, so the copy may be inconsistent afterward. */
    LIVE,

    /** No writer runs. Afterward, the copy is identical, verified, and on disk. */
    FINAL
  }

  /**
   * The progress of a pass, measured in the sizes of the files that it has to read.
   *
   * @param checkedBytes changes while the nodes verify files, which can take long for a large one
   */
  record Progress(long doneBytes, long totalBytes, long checkedBytes) {}

  /**
   * The result of a complete pass.
   *
   * @param changedBytes the total size of the files that the pass had to read
   * @param sentBytes the number of bytes that the source sent
   */
  record Result(long changedBytes, long sentBytes, Duration duration) {}

  /**
   * The disk space for a copy.
   *
   * @param neededBytes the disk usage of the original, minus that of an existing copy
   * @param availableBytes the space that the target can fill before it reaches its disk limit
   */
  record Space(long neededBytes, long availableBytes) {}
}
