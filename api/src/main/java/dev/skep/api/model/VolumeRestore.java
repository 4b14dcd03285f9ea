package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The restore of a snapshot. The data is written to a staging volume and verified. Only then do the
 * volume's tasks stop, and the two volumes exchange their data.
 *
 * @param id the operation ID
 * @param volume the name of the volume that receives the data
 * @param source the name of the volume that the snapshot contains
 * @param snapshot the short ID of the snapshot
 * @param node the node that receives the data
 * @param phase the current phase or the outcome
 * @param startedAt the time of the request
 * @param message the description of a successful restore, or empty
 * @param failure why the restore failed, or null
 * @param abandonsNode whether the user has confirmed that the restore leaves later writes, or a
 *     node that is not ready. Otherwise the restore fails if the volume's node goes down before its
 *     tasks stop.
 * @param downloadTerm the term of the leader whose download was verified, or 0 if it is unknown
 */
@Withers
public record VolumeRestore(
    Id id,
    String volume,
    String source,
    String snapshot,
    Id node,
    Phase phase,
    Instant startedAt,
    String message,
    @Nullable Reason failure,
    boolean abandonsNode,
    @SinceLevel(2) long downloadTerm)
    implements VolumeRestoreBuilder.With {
  private static final Pattern STAGING_NAME = Pattern.compile("(.+)-pre-restore-[0-9a-z]{8}");

  public VolumeRestore {
    message = Strings.storedLine(Immutable.string(message), Event.MAX_MESSAGE_LENGTH);
  }

  /** Creates a restore without a failure. */
  public VolumeRestore(
      Id id,
      String volume,
      String source,
      String snapshot,
      Id node,
      Phase phase,
      Instant startedAt,
      String message) {
    this(id, volume, source, snapshot, node, phase, startedAt, message, null, false, 0);
  }

  /** The phases of a restore, in order. */
  public enum Phase {
    /** restic writes and verifies the staging volume while the tasks keep running. */
    DOWNLOADING,
    /** The volume is held, and its tasks are stopping. */
    STOPPING,
    /** The data may already be exchanged, so the restore no longer times out. */
    SWITCHING,
    SUCCEEDED,
    FAILED;

    /** Returns the name used in the API. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns whether the restore has no outcome yet. */
  public boolean isActive() {
    return phase != Phase.SUCCEEDED && phase != Phase.FAILED;
  }

  /** Returns whether the restore is in progress and has not touched the volume's data. */
  public boolean isCancelable() {
    return phase == Phase.DOWNLOADING || phase == Phase.STOPPING;
  }

  /** Returns whether the restore has failed without touching the volume's data. */
  public boolean hasFailedBeforeSwitch() {
    return failure != null && failure.is(ReasonCode.VOLUME_RESTORE_FAILED);
  }

  /** Returns the name of the staging volume, which has the previous data after the switch. */
  public String stagingVolume() {
    return volume + "-pre-restore-" + id.toString().substring(0, 8);
  }

  /** Returns the copy ID with which the leader of a term creates the {@link #stagingVolume}. */
  public String stagingCopy(long term) {
    return id + "-staging-" + term;
  }

  /** Returns the restored volume if the name is that of a {@link #stagingVolume}. */
  public static Optional<String> volumeOfStaging(String name) {
    Matcher staging = STAGING_NAME.matcher(name);
    return staging.matches() ? Optional.of(staging.group(1)) : Optional.empty();
  }

  /** Returns the description of the outcome, or an empty string while the restore is active. */
  public String outcome() {
    return failure == null ? message : failure.message();
  }

  /** Returns the reason of the event that reports the outcome. */
  public EventReason eventReason() {
    return phase == Phase.SUCCEEDED
        ? EventReason.VOLUME_RESTORED
        : EventReason.VOLUME_RESTORE_FAILED;
  }

  /** Returns a copy that has failed, with a reason that includes the effect on the volume. */
  public VolumeRestore fail(Reason cause) {
    Reason effect =
        isCancelable()
            ? ReasonCode.VOLUME_RESTORE_FAILED.of(volume)
            : ReasonCode.VOLUME_SWITCH_FAILED.of(volume, stagingVolume());
    return withPhase(Phase.FAILED).withFailure(effect.causedBy(cause));
  }
}
