package dev.skep.server.leader.volume;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.Failbacks.Finding;
import dev.skep.controllers.volume.DivergedCopyPlanner;
import dev.skep.controllers.volume.DivergedCopyPlanner.Entry;
import dev.skep.controllers.volume.DivergedCopyPlanner.Failback;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds or renames the data on former primaries, as {@link DivergedCopyPlanner} decides. Each
 * volume is a key, so that a node that hangs delays no other volume.
 */
public final class DivergedCopyTask implements LeaderTask<String> {
  /** Delay before a rename is repeated, so that no node is queried in a loop. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(DivergedCopyTask.class);

  private final StandbyCopies copies;
  private final VolumeCaptures captures;

  public DivergedCopyTask(StandbyCopies copies, VolumeCaptures captures) {
    this.copies = copies;
    this.captures = captures;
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
      case Node _, Service _, ScheduledBackup _ -> !keys(state).isEmpty();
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
      Optional<Failback> failback = DivergedCopyPlanner.failback(context.state(), volume);
      if (failback.isPresent()) {
        failBack(failback.get());
        context.await(
            state -> !DivergedCopyPlanner.failback(state, volume).equals(failback), RETRY_DELAY);
        return NextStep.NOW;
      } else if (own(DivergedCopyPlanner.renamable(context.state())).isEmpty()) {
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

    /** The former primary can have returned from an earlier image of its disk. */
    private void failBack(Failback failback) throws InterruptedException {
      Id node = failback.node().id();
      try {
        Finding finding =
            isCurrent(failback) ? checkCopies(failback.group()) : Finding.PRIMARY_REWOUND;
        context.commit(
            FailoverAdmission.OPERATION,
            (state, request) ->
                FailoverAdmission.failBack(state, request, failback.group(), node, finding));
      } catch (VolumeException e) {
        if (logged.add(volume)) {
          LOG.warn(
              "cannot check the former primary of volume {}; will retry: {}",
              volume,
              e.getMessage());
        }
      }
    }

    /** A failback does not wait for a node that cannot answer, because its copies are kept. */
    private Finding checkCopies(List<Volume> group) throws InterruptedException {
      if (!Failbacks.canCheckCopies(context.state(), group)) {
        return Finding.COPIES_DIVERGED;
      }
      try {
        for (Volume member : group) {
          copies.requireUnchanged(
              Objects.requireNonNull(member.node()), member.name(), member.stamp());
        }
        return Finding.COPIES_UNCHANGED;
      } catch (VolumeException e) {
        LOG.info("the failback of volume {} keeps the promoted copy: {}", volume, e.getMessage());
        return Finding.COPIES_DIVERGED;
      }
    }

    private boolean isCurrent(Failback failback) throws InterruptedException {
      for (Volume member : failback.group()) {
        long expected = Objects.requireNonNull(member.former()).position();
        if (captures
            .mark(failback.node().id(), member.name(), Failbacks.stampOf(member), expected)
            .isEmpty()) {
          return false;
        }
      }
      return true;
    }

    private List<Entry> own(List<Entry> entries) {
      return entries.stream().filter(entry -> entry.volume().name().equals(volume)).toList();
    }
  }
}
