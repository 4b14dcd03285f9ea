package dev.skep.server.leader.backup;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RestorePhases;
import dev.skep.api.value.StoredVolume;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs the phases of one {@link VolumeRestore}. */
final class RestoreJob {
  /** Interval between checks that a volume that its node does not list yet still exists. */
  private static final Duration VOLUME_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(RestoreJob.class);

  private final OperationContext context;

  /** The restore, as long as its staging volume cannot contain the user's previous data. */
  private Optional<VolumeRestore> disposable = Optional.empty();

  private boolean downloaded;

  RestoreJob(OperationContext context) {
    this.context = context;
  }

  /** Performs the current phase and records its result. */
  void step(ScheduledBackup backup, VolumeRestore restore) throws InterruptedException {
    disposable = Optional.of(restore).filter(VolumeRestore::isCancelable);
    try (NodeVolumes node = context.connect(restore.node())) {
      // A deposed leader must not change volumes that its successor is working on.
      if (context
          .confirmedState()
          .backup(backup.id())
          .filter(it -> it.restores().contains(restore))
          .isEmpty()) {
        return;
      }
      ResticClient restic = context.restic(backup, node);
      switch (restore.phase()) {
        case DOWNLOADING -> download(restic, restore);
        case STOPPING -> awaitStop(node, restore);
        case SWITCHING -> exchange(restic, restore);
        case SUCCEEDED, FAILED -> throw new IllegalStateException("the restore has ended");
      }
    } catch (RuntimeException e) {
      VolumeException failure = OperationContext.classify(e);
      if (!failure.isUnreachable() || (!context.awaitRetry() && restore.isCancelable())) {
        context.commit((state, request) ->
            VolumeRestoreAdmission.fail(
                state, request, restore, String.valueOf(failure.getMessage())));
      }
    }
  }

  private void download(ResticClient restic, VolumeRestore restore) throws InterruptedException {
    NodeVolumes node = restic.node();
    if (!downloaded) {
      requireReplaceable(node, restore.volume());
      deleteStagingVolume(node, restore);
      create(node, restore.stagingVolume(), labels(restore), stagingCopy(restore));
      // The helper container protects the volume from a prune.
      node.get(volumes -> volumes.attach(restore.stagingVolume(), false));
      restic.download(restore);
      downloaded = true;
    }
    context.term().await(state -> RestorePhases.canAdvance(state, restore));
    context.commit((state, request) -> VolumeRestoreAdmission.advance(state, request, restore));
  }

  private void awaitStop(NodeVolumes node, VolumeRestore restore) throws InterruptedException {
    context.term().await(state -> RestorePhases.canAdvance(state, restore));
    requireReplaceable(node, restore.volume());
    List<String> running = node.get(volumes -> volumes.runningContainers(restore.volume()));
    if (!running.isEmpty()) {
      throw node.failure(
          "container " + running.getFirst() + " is using the volume; stop it first", false);
    } else if (node.get(volumes -> volumes.inspect(restore.stagingVolume())).isEmpty()) {
      throw node.failure("the restored data was deleted, for example by a prune", false);
    }
    context.commit((state, request) -> VolumeRestoreAdmission.advance(state, request, restore));
  }

  private void exchange(ResticClient restic, VolumeRestore restore) throws InterruptedException {
    NodeVolumes node = restic.node();
    String name = restore.volume();
    if (node.get(volumes -> volumes.inspect(name)).isEmpty()) {

      create(node, name, labels(restore), restore.id().toString());
    }
    StoredVolume volume =
        node.get(volumes -> volumes.inspect(name))
            .orElseThrow(() -> node.failure("the volume was deleted", false));
    restic.exchange(restore, volume);
    boolean replaced = !volume.copy().equals(restore.id().toString());
    node.run(volumes -> {
      if (volume.incomplete()) {
        volumes.markComplete(volume.copy());
      }
      volumes.detach(restore.stagingVolume());
      if (!replaced) {
        volumes.remove(restore.stagingVolume());
      }
      volumes.markComplete(stagingCopy(restore));
    });
    Predicate<ClusterState> isListed =
        state ->
            state
                .node(restore.node())
                .filter(it -> it.description().lacksLocalVolume(name))
                .isEmpty();
    while (!context.term().await(isListed, VOLUME_CHECK_INTERVAL)) {
      if (node.get(volumes -> volumes.inspect(name)).isEmpty()) {
        throw node.failure("the restored data was deleted, for example by a prune", false);
      }
    }
    context.commit(
        (state, request) -> VolumeRestoreAdmission.complete(state, request, restore, replaced));
  }

  private static void requireReplaceable(NodeVolumes node, String name) {
    if (node.get(volumes -> volumes.inspect(name))
        .filter(it -> !it.local() || !it.options().isEmpty())
        .isPresent()) {
      throw node.failure(VolumeRestoreAdmission.describeUnsupported(name), false);
    }
  }

  /** Creates a volume that no task can use until it is marked as complete. */
  private static void create(
      NodeVolumes node, String name, Map<String, String> labels, String copy) {
    node.run(volumes ->
        volumes.createCopy(new StoredVolume(name, labels, Map.of(), true, "", false, ""), copy));
  }

  /** The stack's label keeps the deployers of other stacks from mounting the data. */
  private Map<String, String> labels(VolumeRestore restore) {
    return VolumeRestoreAdmission.mountsOf(context.state(), restore.volume())
        .map(ContainerSpec.Mount::volumeLabels)
        .filter(labels -> !labels.isEmpty())
        .findFirst()
        .orElse(Map.of());
  }

  private static String stagingCopy(VolumeRestore restore) {
    return restore.id() + "-staging";
  }

  private static void deleteStagingVolume(NodeVolumes node, VolumeRestore restore) {
    node.run(volumes -> {
      volumes.containers().remove(ResticClient.containerName(restore.id()));
      volumes.remove(restore.stagingVolume());
    });
  }

  /** Deletes the staging volume of a restore that failed in this term before the switch. */
  void cleanUp() {
    if (disposable.isPresent()
        && BackupAdmission.ownerOf(context.state(), context.id()).isEmpty()
        && context.term().isActive()) {
      try (NodeVolumes node = context.connect(disposable.get().node())) {
        deleteStagingVolume(node, disposable.get());
      } catch (VolumeException e) {
        LOG.warn("cannot delete volume {}: {}", disposable.get().stagingVolume(), e.getMessage());
      }
    }
  }
}
