package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Operates on the standby copies of volumes. Such a copy is an incomplete volume with the
 * original's name. Its node records which rounds it holds completely, and it holds at most two.
 *
 * <p>Calls block, and an interrupt stops them. Each can be repeated after a crash of either side at
 * any point, and fails with a {@link VolumeException}. A call fails if its term has ended, and a
 * copy rejects a call that a later operation has overtaken (see {@link FencingTokens}).
 */
public interface StandbyCopies {
  /**
   * Sends the source's standby capture. Afterward, the copy holds that round, verified and on disk.
   *
   * @param round the capture that the source must have, and the time that the copy records for it
   * @param keep the round that the copy must still hold afterward and after any failure. If it is
   *     empty or the copy does not hold it, the copy keeps its newest round.
   */
  VolumeTransfer.Result send(
      Id source,
      Target target,
      Round round,
      Optional<Id> keep,
      Consumer<VolumeTransfer.Progress> onProgress)
      throws InterruptedException;

  /** Returns the rounds that a copy holds, newest first, or none if the copy does not exist. */
  List<Round> rounds(Target target) throws InterruptedException;

  /**
   * Reports that a round has been committed, so that the node can delete the earlier one if it
   * needs the space. It has no effect if the copy does not exist.
   */
  void reportCommit(Target target, Id round) throws InterruptedException;

  /**
   * Makes a round the volume's data, durably. The volume stays incomplete until the caller marks
   * it, and a pass that starts after the failover has ended makes it a standby copy again.
   */
  void promote(Target target, Id round) throws InterruptedException;

  /** Promotes a round even if its files have been changed since it was received. */
  void promoteChanged(Target target, Id round) throws InterruptedException;

  /**
   * Fails if a promoted copy lacks the stamp, has been modified since it received that stamp, or is
   * mounted by a running container that can write to it.
   */
  void requireUnchanged(Id node, String volume, VolumeStamp stamp) throws InterruptedException;

  /**
   * Creates the copy in place of a complete volume with the same name, whose files it inherits so
   * that the first round sends only the differences.
   *
   * @param generation the volume must have the stamp of an outdated copy of at most this generation
   * @param round the round that the files become. The call fails without a change if it cannot keep
   *     them. Without a round, the files are given up.
   */
  void createFromPrevious(Target target, long generation, Optional<Round> round)
      throws InterruptedException;

  /**
   * Gives a complete volume another name without copying its files. No crash loses them, and a
   * repeated call must have the same new name. The new volume has no stamp, and no prune deletes
   * it.
   *
   * @param newName a name that no other volume on the node has
   * @param generation the volume must not have the stamp of a bound copy of this generation or
   *     later
   */
  void rename(Id node, String volume, String newName, long generation, long term)
      throws InterruptedException;

  /**
   * Turns a copy into a complete volume with another name, as {@link #rename} does. Promote a round
   * first, unless the new volume already exists.
   */
  void setAside(Target target, String newName) throws InterruptedException;

  /**
   * Identifies a copy.
   *
   * @param copy the ID with which the incomplete volume was created
   * @param term the Raft term of the calling leader
   */
  record Target(Id node, String volume, String copy, long term) {}

  /** A complete state of a copy, with the ID, time, and mark of its capture. */
  record Round(Id capture, Instant capturedAt, @Nullable VolumeMark mark) {
    /** Creates a round whose primary was not marked. */
    public Round(Id capture, Instant capturedAt) {
      this(capture, capturedAt, null);
    }

    static Round of(Standby.Round round) {
      return new Round(round.capture(), round.capturedAt());
    }
  }
}
