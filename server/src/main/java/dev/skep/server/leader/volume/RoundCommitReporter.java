package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the committed rounds of one group to the standby's node, which can then delete the
 * earlier state if it needs the space. A report is optional, so it never delays a round.
 */
final class RoundCommitReporter {
  /** The delay after a failure. A node of release 0.1.0 rejects every report. */
  private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(RoundCommitReporter.class);

  private final StandbyCopies copies;
  private final String volume;
  private final long term;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile @Nullable Id reported;

  RoundCommitReporter(StandbyCopies copies, String volume, long term) {
    this.copies = copies;
    this.volume = volume;
    this.term = term;
  }

  /** Starts reporting the latest round, unless the node knows it. Does not block. */
  void update(ClusterState state) {
    Standby.@Nullable Round latest =
        state.volumeByName(volume).map(Standbys::of).map(Standby::latest).orElse(null);
    if (latest != null && !latest.capture().equals(reported) && busy.compareAndSet(false, true)) {
      List<Volume> volumes = Standbys.capturedWith(state, state.volumeByName(volume).orElseThrow());
      Thread.ofVirtual().name("skep-standby-commit").start(() -> report(volumes, latest.capture()));
    }
  }

  private void report(List<Volume> volumes, Id round) {
    try {
      try {
        for (Volume member : volumes) {
          Standby.Copy copy = Standbys.latest(List.of(member)).orElseThrow().copy();
          copies.reportCommit(
              new StandbyCopies.Target(copy.node(), member.name(), copy.id(), term), round);
        }
        reported = round;
      } catch (RuntimeException e) {
        LOG.debug("cannot report the round of volume {}: {}", volume, e.getMessage());
        Thread.sleep(RETRY_DELAY);
      }
    } catch (InterruptedException _) {
      // The next step repeats the report.
    } finally {
      busy.set(false);
    }
  }
}
