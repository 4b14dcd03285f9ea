package dev.skep.server.leader.volume;

import dev.skep.admission.stack.ExpiryRules;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OwnedVolumes;
import dev.skep.api.state.OwnedVolumes.Copy;
import dev.skep.api.value.Kind;
import dev.skep.api.value.StoredVolume;
import dev.skep.controllers.volume.CleanupPlanner;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Deletes the volumes of expiring stacks that have ended, as {@link CleanupPlanner} decides. It has
 * one key, so that the nodes' reports of the deletions do not interrupt it.
 */
public final class VolumeCleanupTask implements LeaderTask<String> {
  /** Delay after a failure. Changes do not shorten it, so that no engine is queried in a loop. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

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
    return state.count(Kind.VOLUME_CLEANUP) == 0 ? Set.of() : Set.of("ended stacks");
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change.resource()) {
      case VolumeCleanup _ -> true;
      case Node _, Volume _, ScheduledBackup _ -> state.count(Kind.VOLUME_CLEANUP) > 0;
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
      failing = failed;
      if (!failed.isEmpty()) {
        context.sleep(RETRY_DELAY);
        return NextStep.NOW;
      }
      // A container that was being created can bring a volume back before its node reports a
      // change.
      return copies.isEmpty() ? NextStep.ON_CHANGE : NextStep.after(RETRY_DELAY);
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
