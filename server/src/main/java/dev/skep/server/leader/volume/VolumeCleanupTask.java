package dev.skep.server.leader.volume;

import dev.skep.admission.stack.ExpiryRules;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.IncompleteCopies.FailedDownload;
import dev.skep.api.volume.IncompleteCopies.IncompleteCopy;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.OwnedVolumes.Copy;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.volume.CleanupPlanner;
import dev.skep.controllers.volume.CleanupPlanner.Abandoned;
import dev.skep.controllers.volume.CleanupPlanner.Inspection;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the volumes of expiring stacks that have ended, abandoned incomplete copies, and failed
 * downloads, as {@link CleanupPlanner} decides. It has one key, so that the nodes' reports of the
 * deletions do not interrupt it.
 */
public final class VolumeCleanupTask implements LeaderTask<String> {
  /** Delay after a failure. Changes do not shorten it, so that no engine is queried in a loop. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(VolumeCleanupTask.class);

  private final NodeVolumes.Connector connector;

  public VolumeCleanupTask(NodeVolumes.Connector connector) {
    this.connector = connector;
  }

  @Override
  public String name() {
    return "volume-cleanup";
  }

  @Override
  public Set<String> keys(ClusterState state) {
    return state.count(Kind.VOLUME_CLEANUP) + state.count(Kind.VOLUME) + state.count(Kind.BACKUP)
            == 0
        ? Set.of()
        : Set.of("volumes");
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change.resource()) {
      case VolumeCleanup _, Node _, ScheduledBackup _ -> true;
      case Volume _ -> !Standbys.isRoundResult(change);
      case Task task ->
          (!task.shouldRun() || task.state().isTerminal()) && state.count(Kind.VOLUME_CLEANUP) > 0;
      case null, default -> false;
    };
  }

  @Override
  public Activity start(String key, TermContext context) {
    return new Cleanup(context);
  }

  private final class Cleanup implements Activity {
    private final TermContext context;

    /** The copies whose deletion failed in the previous step. Each is reported only once. */
    private Set<String> failing = Set.of();

    Cleanup(TermContext context) {
      this.context = context;
    }

    @Override
    public NextStep step() throws InterruptedException {
      ClusterState state = context.state();
      List<Copy> copies = CleanupPlanner.deletable(state);
      Set<String> failed = new HashSet<>();
      for (Copy copy : copies) {
        VolumeCleanup cleanup = OwnedVolumes.cleanupOf(state, copy).orElseThrow();
        try {
          if (delete(copy)) {
            context.commit(
                ExpiryRules.CLEANUP,
                (_, request) -> ExpiryRules.recordDeletion(request, cleanup, copy));
          }
        } catch (VolumeException e) {
          String key = copy.node().id() + "/" + copy.name();
          failed.add(key);
          if (!failing.contains(key)) {
            String error = String.valueOf(e.getMessage());
            context.commit(
                ExpiryRules.CLEANUP,
                (_, request) -> ExpiryRules.recordFailure(request, cleanup, copy, error));
          }
        }
      }
      List<Abandoned> abandoned = CleanupPlanner.abandoned(context.state());
      for (Abandoned entry : abandoned) {
        try {
          delete(entry);
        } catch (VolumeException e) {
          failed.add(report(entry.copy(), e));
        }
      }
      List<FailedDownload> downloads = CleanupPlanner.failedDownloads(context.state());
      for (FailedDownload download : downloads) {
        try {
          delete(download);
        } catch (VolumeException e) {
          failed.add(report(download.copy(), e));
        }
      }
      failing = failed;
      if (!failed.isEmpty()) {
        context.sleep(RETRY_DELAY);
        return NextStep.NOW;
      }
      // A container that was being created can bring a volume back before its node reports a
      // change.
      return copies.isEmpty() && abandoned.isEmpty() && downloads.isEmpty()
          ? NextStep.ON_CHANGE
          : NextStep.after(RETRY_DELAY);
    }

    /** Logs the first failure to delete a copy, and returns the copy's key. */
    private String report(IncompleteCopy copy, VolumeException failure) {
      String key = copy.node().id() + "/" + copy.name();
      if (!failing.contains(key)) {
        LOG.warn(
            "cannot delete an incomplete copy of volume {}: {}", copy.name(), failure.getMessage());
      }
      return key;
    }

    private void delete(FailedDownload download) {
      try (NodeVolumes node = new NodeVolumes(connector, download.copy().node())) {
        node.get(volumes -> volumes.inspect(download.copy().name()))
            .filter(download::matches)
            .ifPresent(observed ->
                node.run(volumes -> {
                  volumes.containers().remove(ContainerRunner.BACKUP_PREFIX + download.restore());
                  volumes.removeIfUnchanged(observed);
                }));
      }
    }

    private void delete(Abandoned abandoned) throws InterruptedException {
      IncompleteCopy copy = abandoned.copy();
      Id bound = Objects.requireNonNull(abandoned.original().node());
      try (NodeVolumes node = new NodeVolumes(connector, copy.node());
          NodeVolumes source = NodeVolumes.connect(connector, context.state(), bound)) {
        Optional<StoredVolume> observed = node.get(volumes -> volumes.inspect(copy.name()));
        if (observed.isEmpty()) {
          return;
        }
        Inspection seen =
            new Inspection(
                observed.get(),
                source.get(volumes -> volumes.inspect(copy.name())),
                source.stampOf(abandoned.original()));
        if (CleanupPlanner.mayDelete(context.confirmedState(), abandoned, seen)) {
          node.run(volumes -> volumes.removeIfUnchanged(seen.copy()));
          LOG.info(
              "deleted the incomplete copy of volume {} on node {}",
              copy.name(),
              copy.node().meta().name());
        }
      }
    }

    private boolean delete(Copy copy) throws InterruptedException {
      try (NodeVolumes node = new NodeVolumes(connector, copy.node())) {
        Optional<StoredVolume> observed = node.get(volumes -> volumes.inspect(copy.name()));
        if (observed.isEmpty()
            || !CleanupPlanner.mayDelete(context.confirmedState(), copy, observed.get())) {
          return false;
        }
        node.run(volumes -> volumes.removeIfUnchanged(observed.get()));
        return true;
      }
    }
  }
}
