package dev.skep.server.leader.volume;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.volume.DivergedCopyPlanner;
import dev.skep.controllers.volume.DivergedCopyPlanner.Entry;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renames the data on former primaries, as {@link DivergedCopyPlanner} decides. Each volume is a
 * key, so that a node that hangs delays no other volume.
 */
public final class DivergedCopyTask implements LeaderTask<String> {
  /** Delay before a rename is repeated, so that no node is queried in a loop. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(DivergedCopyTask.class);

  private final StandbyCopies copies;

  public DivergedCopyTask(StandbyCopies copies) {
    this.copies = copies;
  }

  @Override
  public String name() {
    return "diverged-copy";
  }

  @Override
  public Set<String> keys(ClusterState state) {
    return state
        .volumes()
        .filter(volume -> !volume.diverged().isEmpty())
        .map(Volume::name)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change.resource()) {
      case Volume _ -> true;
      case Node _, ScheduledBackup _ -> !keys(state).isEmpty();
      case Task task -> !task.shouldRun() && !keys(state).isEmpty();
      case null, default -> false;
    };
  }

  @Override
  public Activity start(String volume, TermContext context) {
    return new Rename(context, volume);
  }

  private final class Rename implements Activity {
    private final TermContext context;
    private final String volume;

    /** The new names whose failure has been logged since the last success. */
    private final Set<String> logged = new HashSet<>();

    Rename(TermContext context, String volume) {
      this.context = context;
      this.volume = volume;
    }

    @Override
    public NextStep step() throws InterruptedException {
      for (Entry entry : own(DivergedCopyPlanner.finished(context.state()))) {
        context.commit(
            FailoverAdmission.OPERATION,
            (state, request) ->
                FailoverAdmission.recordRename(state, request, volume, entry.copy(), entry.node()));
      }
      if (own(DivergedCopyPlanner.renamable(context.state())).isEmpty()) {
        return NextStep.ON_CHANGE;
      }
      for (Entry entry : own(DivergedCopyPlanner.renamable(context.confirmedState()))) {
        try {
          copies.rename(
              entry.node().id(),
              volume,
              entry.newName(),
              entry.copy().generation() + 1,
              context.term());
          logged.clear();
        } catch (VolumeException e) {
          if (logged.add(entry.newName())) {
            LOG.warn(
                "cannot rename volume {} to {}; will retry: {}",
                volume,
                entry.newName(),
                e.getMessage());
          }
        }
      }
      context.await(state -> own(DivergedCopyPlanner.renamable(state)).isEmpty(), RETRY_DELAY);
      return NextStep.NOW;
    }

    private List<Entry> own(List<Entry> entries) {
      return entries.stream().filter(entry -> entry.volume().name().equals(volume)).toList();
    }
  }
}
