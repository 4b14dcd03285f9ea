package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.volume.VolumePositions;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Takes crash-consistent local copies of a node's volumes. A <em>capture</em> is a directory next
 * to a volume's data, which is deleted with the volume. A later capture for the same purpose
 * updates it, and reads only the files that have changed.
 */
public interface VolumeCaptures {
  /**
   * The placeholder in a {@link Request} for the stamp of a volume that is not bound, or that has
   * no stamp yet. The node then accepts any complete volume with that name.
   */
  VolumeStamp ANY_STAMP = new VolumeStamp(new Id(0, 0), 0, "", false);

  /**
   * Copies most changes while the writers run, and does not pause them. The capture is invalid
   * afterward. This shortens a later {@link #capture} of volumes whose tasks are stopped first.
   *
   * @throws VolumeException if the node fails or has no room; the volumes are unchanged
   */
  void prepare(Request request) throws InterruptedException;

  /**
   * Copies most changes while the writers run, freezes all containers that can write to one of the
   * volumes, copies the rest, and thaws them. Volumes that have not changed since their previous
   * capture cause no pause. The node thaws the writers in time even if the caller or its daemon
   * fails.
   *
   * @throws VolumeException if no capture was taken, with a reason code if the pause would have
   *     been too long or the node has no room. The previous capture may be invalid afterward.
   */
  Result capture(Request request) throws InterruptedException;

  /**
   * Returns whether the capture of every requested volume still has the request's ID. A capture
   * loses its ID before its files are changed or deleted, so this proves that a reader who has
   * finished saw all of it. Nothing is changed or paused.
   *
   * @throws VolumeException if the node fails
   */
  boolean isValid(Request request) throws InterruptedException;

  /**
   * Increments the {@linkplain VolumeMark counter} of a node's copy of a volume, durably.
   *
   * @param expected the lowest value that the counter can have
   * @return the new mark, or empty if the copy lacks the stamp or has gone back in time
   * @throws VolumeException if the node fails
   */
  Optional<VolumeMark> mark(Id node, String volume, VolumeStamp stamp, long expected)
      throws InterruptedException;

  /**
   * Marks the bound copy of a volume.
   *
   * @throws VolumeException also if the node does not have the current data
   */
  default VolumeMark mark(ClusterState state, Volume volume) throws InterruptedException {
    return mark(
            Objects.requireNonNull(volume.node()),
            volume.name(),
            volume.stamp(),
            VolumePositions.expected(state, volume))
        .orElseThrow(() ->
            new VolumeException(
                ReasonCode.VOLUME_NOT_BOUND_INSTANCE.of(volume.name(), volume.hostname())));
  }

  /**
   * The parameters of a capture.
   *
   * @param volumes the stamp that each volume must have, by name
   * @param id the ID that the capture gets if a volume has changed
   * @param term the Raft term of the leader. The node rejects a lower term than it has seen.
   */
  record Request(
      Id node,
      Map<String, VolumeStamp> volumes,
      CapturePurpose purpose,
      Id id,
      long term,
      Duration maxPause) {}

  /**
   * A capture of all requested volumes at one moment.
   *
   * @param id the requested ID, or that of the previous capture if no volume has changed
   * @param offset the capture has every write until this long after the start of the call
   * @param pause how long the writers were frozen, or zero
   * @param volumes the captured files of each volume, by name
   */
  record Result(Id id, Duration offset, Duration pause, Map<String, Captured> volumes) {}

  /**
   * The captured files of one volume.
   *
   * @param directory their path on the node, which a container can mount
   * @param bytes their disk usage
   */
  record Captured(String directory, long bytes) {}
}
