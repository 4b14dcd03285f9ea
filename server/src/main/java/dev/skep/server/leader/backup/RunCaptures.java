package dev.skep.server.leader.backup;

import dev.skep.api.Id;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.CapturePurpose;
import dev.skep.controllers.backup.BackupObservation.CaptureStatus;
import dev.skep.controllers.backup.BackupStep;
import dev.skep.server.leader.volume.VolumeCaptures;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Takes and checks the captures of one run in one term. Only the activity's thread may call the
 * methods. They throw {@link VolumeException} if the step is worth retrying.
 */
final class RunCaptures {
  /**
   * Maximum retries while the node does not respond, or while containers start during the capture.
   * It then counts as failed, because restic may still be able to run there.
   */
  private static final int MAX_RETRIES = BackupActivity.MAX_RETRIES / 3;

  private final VolumeCaptures nodes;
  private final InstantSource clock;
  private final long term;
  private final Id run;
  private final Map<String, CaptureStatus> statuses = new HashMap<>();
  private final Map<String, Capture> taken = new HashMap<>();
  private int retries;

  /**
   * The capture of one volume.
   *
   * @param request identifies it on its node
   * @param directory its path on the node
   * @param time the time after which changes may be absent from it
   */
  record Capture(VolumeCaptures.Request request, String directory, Instant time) {}

  RunCaptures(VolumeCaptures nodes, InstantSource clock, long term, Id run) {
    this.nodes = nodes;
    this.clock = clock;
    this.term = term;
    this.run = run;
  }

  /** Returns the status of each volume that has one. */
  Map<String, CaptureStatus> statuses() {
    return Map.copyOf(statuses);
  }

  /** Records that a volume cannot be read in place, because a writer has appeared. */
  void require(String volume) {
    statuses.putIfAbsent(volume, new CaptureStatus.Required());
  }

  void prepare(ClusterState state, BackupStep.Prepare step) throws InterruptedException {
    try {
      nodes.prepare(request(state, step.node().id(), step.targets(), BackupHook.DEFAULT_MAX_PAUSE));
      step.targets().forEach(name -> statuses.put(name, new CaptureStatus.Prepared()));
    } catch (VolumeException e) {
      fail(step, e);
    }
  }

  void take(ClusterState state, BackupStep.Capture step) throws InterruptedException {
    Id node = step.node().id();
    VolumeCaptures.Request request = request(state, node, step.targets(), step.maxPause());
    Instant start = clock.instant();
    try {
      VolumeCaptures.Result result = nodes.capture(request);
      retries = 0;
      for (String name : step.targets()) {
        VolumeCaptures.Request identity =
            new VolumeCaptures.Request(
                node,
                Map.of(name, stampOf(state, name)),
                request.purpose(),
                result.id(),
                term,
                step.maxPause());
        String directory = Objects.requireNonNull(result.volumes().get(name)).directory();
        taken.put(name, new Capture(identity, directory, start.plus(result.offset())));
        statuses.put(name, CaptureStatus.Taken.of(state, name, node));
      }
    } catch (VolumeException e) {
      fail(step, e);
    }
  }

  private void fail(BackupStep step, VolumeException cause) {
    boolean temporary =
        cause.isUnreachable()
            || VolumeException.failureOf(cause).reason().is(ReasonCode.CAPTURE_WRITER_STARTED);
    if (temporary && ++retries <= MAX_RETRIES) {
      throw new VolumeException(String.valueOf(cause.getMessage()), true);
    }
    retries = 0;
    CaptureStatus status = new CaptureStatus.Failed(String.valueOf(cause.getMessage()));
    step.targets().forEach(name -> statuses.put(name, status));
  }

  /** Returns the capture of a volume whose status is {@link CaptureStatus.Taken}. */
  Capture get(String volume) {
    return Objects.requireNonNull(taken.get(volume));
  }

  /** Marks a volume whose data has been saved. Returns empty if the node cannot do so. */
  Optional<VolumeMark> mark(ClusterState state, Volume volume) throws InterruptedException {
    try {
      return Optional.of(nodes.mark(state, volume));
    } catch (VolumeException e) {
      if (VolumeException.failureOf(e).reason().is(ReasonCode.VOLUME_NOT_BOUND_INSTANCE)) {
        throw e;
      }
      // The snapshot is worth more than its mark, which a full disk can prevent.
      return Optional.empty();
    }
  }

  /** Fails unless the files of a capture have been unchanged since it was taken. */
  void requireValid(Capture capture) throws InterruptedException {
    if (!nodes.isValid(capture.request())) {
      throw new VolumeException(
          "the capture was changed or deleted before restic had read it; run the backup again",
          false);
    }
  }

  private VolumeCaptures.Request request(
      ClusterState state, Id node, List<String> volumes, Duration maxPause) {
    return new VolumeCaptures.Request(
        node,
        volumes.stream().collect(Collectors.toMap(name -> name, name -> stampOf(state, name))),
        CapturePurpose.BACKUP,
        // A repeated step must not give other files the ID of an earlier attempt.
        Id.derive(run, "capture " + UUID.randomUUID()),
        term,
        maxPause);
  }

  private static VolumeStamp stampOf(ClusterState state, String name) {
    return state.volumeByName(name).flatMap(Volume::expectedStamp).orElse(VolumeCaptures.ANY_STAMP);
  }
}
