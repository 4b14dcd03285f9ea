package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports each committed round to the standby's node, which can then delete the earlier state if it
 * needs the space. A report is optional, so it never delays a round. This class is thread-safe.
 */
public final class RoundCommitTask implements LeaderTask<RoundCommitTask.Commit> {
  /** The delay after a failure. A node of release 0.1.0 rejects every report. */
  private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(RoundCommitTask.class);

  private final StandbyCopies copies;

  /** These are no longer keys, so that a round does not wake up a thread for every standby. */
  private final Set<Commit> reported = ConcurrentHashMap.newKeySet();

  /** The capture that a copy holds as the latest round of a volume. */
  public record Commit(String volume, Standby.Copy copy, Id capture) {}

  public RoundCommitTask(StandbyCopies copies) {
    this.copies = copies;
  }

  @Override
  public String name() {
    return "round-commit";
  }

  @Override
  public Set<Commit> keys(ClusterState state) {
    Set<Commit> commits =
        state
            .standbyVolumes()
            .flatMap(volume ->
                Stream.ofNullable(Standbys.of(volume).latest())
                    .map(round -> new Commit(volume.name(), round.copy(), round.capture())))
            .collect(Collectors.toCollection(HashSet::new));
    reported.retainAll(commits);
    commits.removeAll(reported);
    return commits;
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof Volume;
  }

  @Override
  public Activity start(Commit commit, TermContext context) {
    Standby.Copy copy = commit.copy();
    var target = new StandbyCopies.Target(copy.node(), commit.volume(), copy.id(), context.term());
    return () -> {
      try {
        if (!reported.contains(commit)) {
          copies.reportCommit(target, commit.capture());
          reported.add(commit);
        }
        return NextStep.ON_CHANGE;
      } catch (VolumeException e) {
        LOG.debug("cannot report the round of volume {}: {}", commit.volume(), e.getMessage());
        context.sleep(RETRY_DELAY);
        return NextStep.NOW;
      }
    };
  }
}
