package dev.skep.controllers.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.RestorePhases;
import dev.skep.api.volume.VolumePositions;
import dev.skep.controllers.volume.RestoreProgress.Observation;
import dev.skep.controllers.volume.RestoreProgress.Stage;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the steps of a {@link VolumeRestore}. The backup controller enforces its deadline.
 *
 * <p>A restore deletes only its staging volume, and only if that cannot have the user's previous
 * data: before the switch, or after a switch to a volume that the restore itself has created.
 * {@link CleanupPlanner} deletes the download of a restore that has failed.
 */
public final class RestorePlanner {
  /** Maximum retries in a phase, which take about a minute. Nodes reconnect within seconds. */
  static final int MAX_RETRIES = 30;

  private final ClusterState state;
  private final RestoreProgress progress;
  private final VolumeRestore restore;

  private RestorePlanner(ClusterState state, RestoreProgress progress, VolumeRestore restore) {
    this.state = state;
    this.progress = progress;
    this.restore = restore;
  }

  /**
   * Returns the next step, which is {@link RestoreStep.Done} once the restore or term has ended.
   */
  public static RestoreStep next(ClusterState state, RestoreProgress progress) {
    return findActive(state, progress)
        .filter(_ -> state.term() == progress.term())
        .map(restore -> new RestorePlanner(state, progress, restore).plan())
        .orElseGet(RestoreStep.Done::new);
  }

  private static Optional<VolumeRestore> findActive(ClusterState state, RestoreProgress progress) {
    return state
        .backups()
        .flatMap(ScheduledBackup::activeRestores)
        .filter(restore -> restore.id().equals(progress.restore().id()))
        .findAny();
  }

  private RestoreStep plan() {
    @Nullable StepFailure failure = progress.failure();
    if (failure != null) {
      // A switch may be half done, so it is repeated until the node responds.
      boolean hasRetries = !restore.isCancelable() || progress.failures() <= MAX_RETRIES;
      return failure.unreachable() && hasRetries
          ? new RestoreStep.Retry()
          : abort(failure.reason());
    }
    Optional<String> lost = RestorePhases.findLostNode(state, restore);
    if (lost.isPresent()) {
      return abort(
          ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE
              .of(lost.get())
              .causedBy(ReasonCode.NODE_DOWN.of("")));
    }
    return switch (restore.phase()) {
      case DOWNLOADING ->
          switch (RestorePhases.isDownloaded(state, restore)
              ? Stage.DOWNLOADED
              : progress.stage()) {
            case DOWNLOADED -> canAdvance() ? new RestoreStep.Advance(restore) : waitWithDownload();
            case DELETED -> download();
            default -> inspect(this::prepareDownload);
          };
      case STOPPING -> canAdvance() ? inspect(this::prepareSwitch) : new RestoreStep.Wait();
      case SWITCHING ->
          RestorePhases.canExchange(state, restore)
              ? inspect(this::switchData)
              : new RestoreStep.Wait();
      case SUCCEEDED, FAILED -> new RestoreStep.Done();
    };
  }

  /** Plans with the latest observation if it is from the current phase. */
  private RestoreStep inspect(Function<Observation, RestoreStep> plan) {
    @Nullable Observation observed = progress.observed();
    return observed != null && progress.restore().phase() == restore.phase()
        ? plan.apply(observed)
        : new RestoreStep.Inspect(restore);
  }

  private RestoreStep prepareDownload(Observation observed) {
    if (!isReplaceable(observed)) {
      return abort(ReasonCode.VOLUME_NOT_REPLACEABLE.of(restore.volume()));
    }
    return observed.staging().<RestoreStep>map(RestoreStep.Delete::new).orElseGet(this::download);
  }

  private RestoreStep download() {
    return new RestoreStep.Download(restore.stagingCopy(progress.term()));
  }

  /** A backup can delay the switch for hours, in which the services may need the space. */
  private RestoreStep waitWithDownload() {
    return node().filter(Node::hasDiskPressure).isPresent()
        ? abort(
            ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE
                .of(hostname())
                .causedBy(ReasonCode.NODE_DISK_PRESSURE.of("")))
        : new RestoreStep.Wait();
  }

  private RestoreStep prepareSwitch(Observation observed) {
    if (!isReplaceable(observed)) {
      return abort(ReasonCode.VOLUME_NOT_REPLACEABLE.of(restore.volume()));
    } else if (!observed.containers().isEmpty()) {
      return abort(
          ReasonCode.VOLUME_USED_BY_CONTAINER.of(observed.containers().getFirst(), hostname()));
    }
    return observed.staging().isEmpty() || isStagingRecreated(observed)
        ? abortAfterDeletion()
        : findUnmarked()
            .<RestoreStep>map(RestoreStep.Mark::new)
            .orElseGet(() -> new RestoreStep.Advance(restore));
  }

  /**
   * The exchange resets the counter of the bound copy. That reveals a restore that fails afterward,
   * but only if the volume has a position.
   */
  private Optional<Volume> findUnmarked() {
    return state
        .volumeByName(restore.volume())
        .filter(it -> restore.node().equals(it.node()) && !it.isMissingOrOutdated())
        .filter(it -> it.position() == 0 && VolumePositions.appliesTo(state, it));
  }

  private RestoreStep switchData(Observation observed) {
    Stage stage = progress.stage();
    String ownCopy = restore.id().toString();
    Optional<StoredVolume> staging = observed.staging();
    if (stage.isBefore(Stage.EXCHANGED) && isStagingRecreated(observed)) {
      return abortAfterDeletion();
    } else if (observed.volume().isEmpty()) {
      return stage.isBefore(Stage.CREATED) && staging.isPresent()
          ? new RestoreStep.Create(ownCopy)
          : abortAfterDeletion();
    }
    StoredVolume volume = observed.volume().get();
    boolean hadVolume = !volume.copy().equals(ownCopy);
    if (stage.isBefore(Stage.EXCHANGED)) {
      return new RestoreStep.Exchange(volume);
    } else if (stage.isBefore(Stage.MARKED) && volume.incomplete()) {
      return new RestoreStep.MarkComplete(volume.copy());
    } else if (stage.isBefore(Stage.FINISHED) && staging.isPresent()) {
      return hadVolume
          ? new RestoreStep.Keep(staging.get().copy())
          : new RestoreStep.Delete(staging.get());
    }
    // The node lists the volume only after flushing it to disk.
    return node().filter(it -> !it.description().lacksLocalVolume(restore.volume())).isPresent()
        ? new RestoreStep.Complete(restore, hadVolume && staging.isPresent())
        : new RestoreStep.Wait();
  }

  /** After a user has deleted the staging volume, a deposed leader can create it again too. */
  private boolean isStagingRecreated(Observation observed) {
    long term = restore.downloadTerm();
    return observed
        .staging()
        .map(StoredVolume::copy)
        .filter(copy -> term == 0 ? copy.isEmpty() : !copy.equals(restore.stagingCopy(term)))
        .isPresent();
  }

  /** The exchange renames directories, which works only for volumes without driver options. */
  private static boolean isReplaceable(Observation observed) {
    return observed.volume().stream().allMatch(it -> it.local() && it.options().isEmpty());
  }

  private boolean canAdvance() {
    return RestorePhases.canAdvance(state, restore);
  }

  private RestoreStep abortAfterDeletion() {
    return abort(ReasonCode.VOLUME_COPY_DELETED.of(hostname()));
  }

  private RestoreStep abort(Reason cause) {
    return new RestoreStep.Abort(restore, cause);
  }

  private Optional<Node> node() {
    return state.node(restore.node());
  }

  private String hostname() {
    return node().map(node -> node.meta().name()).orElse(restore.node().toString());
  }
}
