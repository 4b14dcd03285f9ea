package dev.skep.server.leader.alert;

import dev.skep.admission.notification.AlertAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Strings;
import dev.skep.controllers.alert.AlertPlanner;
import dev.skep.controllers.alert.HealthEventPlanner;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.server.cluster.store.ClusterAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records an event after the cluster has had no quorum. While a notification sends alerts, every
 * manager confirms the quorum periodically. A manager reports a long gap between two confirmations
 * only if it is the first leader after that gap, because a follower may just have been isolated.
 *
 * <p>The modification time of a file preserves the last confirmation across restarts. Otherwise,
 * the gap is measured with a monotonic clock.
 */
public final class QuorumOutageReporter implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The shortest gap that proves an outage of about a minute. */
  private static final Duration MIN_GAP = Duration.ofMinutes(1).plus(INTERVAL);

  private static final Logger LOG = LoggerFactory.getLogger(QuorumOutageReporter.class);

  private final Id self;
  private final ClusterAccess cluster;
  private final Path file;
  private final InstantSource hostClock;
  private final LongSupplier nanoTime;
  private final AutoCloseable subscription;
  private final Thread thread = Thread.ofVirtual().name("quorum-outage").unstarted(this::run);

  /** The monotonic time of the last evidence of a quorum, in nanoseconds. */
  private volatile long confirmedAt;

  QuorumOutageReporter(
      Id self, ClusterAccess cluster, Path file, InstantSource hostClock, LongSupplier nanoTime) {
    this.self = self;
    this.cluster = cluster;
    this.file = file;
    this.hostClock = hostClock;
    this.nanoTime = nanoTime;
    long modified = file.toFile().lastModified();
    long downtime = modified == 0 ? 0 : Math.max(0, hostClock.millis() - modified);
    this.confirmedAt = nanoTime.getAsLong() - TimeUnit.MILLISECONDS.toNanos(downtime);
    this.subscription =
        cluster
            .store()
            .leadership()
            .listen(view -> {
              if (view.leader().filter(leader -> !leader.equals(self)).isPresent()) {
                confirmedAt = nanoTime.getAsLong();
              }
            });
  }

  /** Starts the reporter of the manager with the given node ID. */
  public static QuorumOutageReporter start(Id self, ClusterAccess cluster, Path file) {
    QuorumOutageReporter reporter =
        new QuorumOutageReporter(self, cluster, file, InstantSource.system(), System::nanoTime);
    reporter.thread.start();
    return reporter;
  }

  private void run() {
    try {
      while (true) {
        try {
          check();
        } catch (StoreException e) {
          LOG.debug("cannot confirm the quorum: {}", e.getMessage());
        } catch (IOException | RuntimeException e) {
          LOG.warn("cannot record the time of the last quorum in {}: {}", file, e.toString());
        }
        Thread.sleep(INTERVAL);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  void check() throws InterruptedException, IOException {
    ClusterState known = cluster.store().state();
    if (known.cluster().isEmpty()) {
      return;
    } else if (AlertPlanner.notifications(known).isEmpty()) {
      confirmedAt = nanoTime.getAsLong();
      Files.deleteIfExists(file);
      return;
    }
    ClusterState state = Futures.await(cluster.store().latest());
    Duration gap = Duration.ofNanos(nanoTime.getAsLong() - confirmedAt);
    if (gap.compareTo(MIN_GAP) >= 0
        && cluster.store().leadership().view().leader().equals(Optional.of(self))) {
      Event event =
          Event.of(
              HealthEventPlanner.SOURCE,
              state.cluster().orElseThrow(),
              EventReason.QUORUM_RESTORED,
              "the managers had no quorum for about %s%s; no failed task was replaced and no alert was sent during that time"
                  .formatted(
                      Strings.pluralize(gap.toMinutes(), "minute"),
                      SingletonFence.describeHolders(state, gap)
                          .map(", which stopped singletons (%s)"::formatted)
                          .orElse("")));
      Futures.await(
          cluster.submit(
              HealthEventPlanner.SOURCE,
              (_, request) -> AlertAdmission.recordEvents(request, List.of(event))));
    }
    confirmedAt = nanoTime.getAsLong();
    Files.setLastModifiedTime(Files.write(file, new byte[0]), FileTime.from(hostClock.instant()));
  }

  @Override
  public void close() {
    thread.interrupt();
    try {
      subscription.close();
    } catch (Exception e) {
      throw new IllegalStateException("failed to close the leadership listener", e);
    }
  }
}
