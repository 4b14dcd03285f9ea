package dev.skep.server.leader.backup;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.value.StoredVolume;
import dev.skep.controllers.volume.RestorePlanner;
import dev.skep.controllers.volume.RestoreProgress;
import dev.skep.controllers.volume.RestoreStep;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeCaptures;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;

/** Performs the steps that {@link RestorePlanner} chooses for one restore. */
final class RestoreActivity implements LeaderTask.Activity {
  /** The delay before a retry, and the longest time before a waiting restore plans again. */
  private static final Duration DELAY = Duration.ofSeconds(2);

  private final TermContext context;
  private final NodeVolumes.Connector connector;
  private final VolumeCaptures captures;

  /** The restore at the start of the activity. Its phase is outdated. */
  private final VolumeRestore restore;

  private RestoreProgress progress;

  RestoreActivity(
      TermContext context,
      NodeVolumes.Connector connector,
      VolumeCaptures captures,
      VolumeRestore restore) {
    this.context = context;
    this.connector = connector;
    this.captures = captures;
    this.restore = restore;
    this.progress = RestoreProgress.start(restore, context.term());
  }

  @Override
  public NextStep step() throws InterruptedException {
    RestoreStep step = RestorePlanner.next(context.state(), progress);
    progress = perform(step);
    return step instanceof RestoreStep.Done ? NextStep.ON_CHANGE : NextStep.NOW;
  }

  /** Returns the progress after a step has succeeded or failed. */
  private RestoreProgress perform(RestoreStep step) throws InterruptedException {
    try {
      switch (step) {
        case RestoreStep.Done _ -> {}
        case RestoreStep.Wait _ ->
            context.await(state -> !RestorePlanner.next(state, progress).equals(step), DELAY);
        case RestoreStep.Retry _ -> context.sleep(DELAY);
        case RestoreStep.Mark(Volume volume) -> {
          VolumeMark mark = captures.mark(context.state(), volume);
          commit((state, request) ->
              VolumeRestoreAdmission.recordMark(state, request, volume.name(), mark));
        }
        case RestoreStep.Advance(VolumeRestore current) ->
            commit((state, request) -> VolumeRestoreAdmission.advance(state, request, current));
        case RestoreStep.Complete(VolumeRestore current, boolean replaced) ->
            commit((state, request) ->
                VolumeRestoreAdmission.complete(state, request, current, replaced));
        case RestoreStep.Abort abort ->
            commit((state, request) ->
                VolumeRestoreAdmission.fail(state, request, abort.restore(), abort.cause()));
        case RestoreStep.Inspect _ -> {
          return progress.after(step).withObserved(inspect());
        }
        case RestoreStep.Delete(StoredVolume observed) ->
            onNode(volumes -> {
              volumes.containers().remove(ResticClient.containerName(restore.id()));
              volumes.removeIfUnchanged(observed);
            });
        case RestoreStep.Download(String copy) -> {
          onNode(volumes -> volumes.createCopy(template(restore.stagingVolume()), copy));
          withRestic(restic -> restic.download(restore));
          // A container may have started during the download. No task has been stopped yet.
          try (NodeVolumes node = connect()) {
            node.requireNoStandaloneContainer(restore.volume());
          }
        }
        case RestoreStep.Create(String copy) ->
            onNode(volumes -> volumes.createCopy(template(restore.volume()), copy));
        case RestoreStep.Exchange(StoredVolume volume) ->
            withRestic(restic -> restic.exchange(restore, volume));
        case RestoreStep.MarkComplete(String copy) -> onNode(volumes -> volumes.markComplete(copy));
        case RestoreStep.Keep(String copy) -> onNode(volumes -> volumes.markComplete(copy));
      }
      return progress.after(step);
    } catch (RuntimeException e) {
      if (step instanceof RestoreStep.Abort) {
        throw e;
      }
      return progress.afterFailure(VolumeException.failureOf(e));
    }
  }

  private RestoreProgress.Observation inspect() throws InterruptedException {
    RestoreProgress.Observation observed;
    try (NodeVolumes node = connect()) {
      observed =
          node.get(volumes ->
              new RestoreProgress.Observation(
                  volumes.inspect(restore.volume()),
                  volumes.inspect(restore.stagingVolume()),
                  volumes.runningContainers(restore.volume())));
    }
    // The confirmation comes last, so that the observation shows nothing from a later term.
    context.confirmedState();
    return observed;
  }

  /** The stack's label keeps the deployers of other stacks from mounting the data. */
  private StoredVolume template(String name) {
    Map<String, String> labels =
        VolumeRestoreAdmission.mountsOf(context.state(), restore.volume())
            .map(ContainerSpec.Mount::volumeLabels)
            .filter(found -> !found.isEmpty())
            .findFirst()
            .orElse(Map.of());
    return new StoredVolume(name, labels, Map.of(), true, "", false, "");
  }

  private void withRestic(Consumer<ResticClient> action) {
    ScheduledBackup backup =
        BackupAdmission.ownerOf(context.state(), restore.id())
            .orElseThrow(() -> new VolumeException("the restore has ended", false));
    try (NodeVolumes node = connect()) {
      action.accept(new ResticClient(context.cluster(), backup, node, restore.id()));
    }
  }

  private void onNode(NodeVolumes.Action action) {
    try (NodeVolumes node = connect()) {
      node.run(action);
    }
  }

  private NodeVolumes connect() {
    return NodeVolumes.connect(connector, context.state(), restore.node());
  }

  private void commit(AdmissionFunction admission) throws InterruptedException {
    context.commitWithRetry(ScheduledBackup.EVENT_SOURCE, admission);
  }
}
