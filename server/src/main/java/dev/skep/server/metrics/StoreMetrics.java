package dev.skep.server.metrics;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.store.Store;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.raft.PeerReachability;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Metrics about a manager's store: commits, Raft log replication and the quorum margin. */
public final class StoreMetrics implements AutoCloseable {
  /**
   * Histogram buckets in seconds, ranging from a same-rack round trip with an fsync to the commit
   * timeout.
   */
  private static final double[] COMMIT_DURATION_BUCKETS = {
    0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10
  };

  /**
   * Timeout for reading the replication lag. The query runs on a thread that may be busy and must
   * not delay the scrape for long.
   */
  private static final long LOG_LAG_TIMEOUT_MILLIS = 500;

  private final AtomixStore store;
  private final MetricGroup group;
  private final Histogram duration;
  private final Counter commits;

  /** Registers the metrics of an open store. */
  public StoreMetrics(PrometheusRegistry registry, AtomixStore store) {
    this.store = store;
    this.group = new MetricGroup(registry);
    this.duration =
        group.histogram(
            "skep_store_commit_duration_seconds",
            "Duration of the commits requested by this manager.",
            COMMIT_DURATION_BUCKETS);
    this.commits =
        group.counter(
            "skep_store_commits_total",
            "Number of commits requested by this manager, by result.",
            "result");
    group.addCallback(this::collect);
  }

  /** Returns the store, wrapped so that all commits are measured. */
  public Store instrumentedStore() {
    return new InstrumentedStore(store, duration, commits);
  }

  private List<GaugeSnapshot> collect() {
    boolean isLeader = store.leadership().view().isSelf();
    List<GaugeSnapshot> gauges = new ArrayList<>();
    gauges.add(
        GaugeBuilder.single(
            "skep_store_has_leader",
            "Whether the current leader is known to this manager (1) or not (0).",
            store.leadership().view().leader().isPresent() ? 1 : 0));
    gauges.add(
        GaugeBuilder.single(
            "skep_store_is_leader",
            "Whether this manager is the leader (1) or not (0).",
            isLeader ? 1 : 0));
    gauges.add(
        GaugeBuilder.single(
            "skep_store_revision",
            "Number of commits applied on this manager since the cluster was created.",
            store.state().revision().value()));
    if (isLeader) {
      gauges.addAll(quorumGauges(store.managers()));
      gauges.add(logLagGauge());
    }
    return gauges;
  }

  private static List<GaugeSnapshot> quorumGauges(List<MemberStatus> members) {
    List<MemberStatus> voters = members.stream().filter(MemberStatus::voter).toList();
    long reachable =
        voters.stream()
            .filter(voter -> voter.reachability() != PeerReachability.UNREACHABLE)
            .count();
    int majority = voters.size() / 2 + 1;
    return List.of(
        GaugeBuilder.single(
            "skep_store_managers",
            "Number of managers that count toward the quorum.",
            voters.size()),
        GaugeBuilder.single(
            "skep_store_quorum_margin",
            "Number of additional managers that can fail without losing quorum.",
            reachable - majority));
  }

  private GaugeSnapshot logLagGauge() {
    GaugeBuilder lag =
        new GaugeBuilder(
            "skep_store_log_lag_entries",
            "Number of Raft log entries that a follower has not acknowledged yet.",
            "node",
            "node_id");
    try {
      Map<String, Long> lagByNode =
          store.logLag().toCompletableFuture().get(LOG_LAG_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      lagByNode.forEach((id, entries) -> lag.addSeries(entries, name(id), id));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The store is closing or stuck. Omit the lag and still export the other metrics.
    }
    return lag.snapshot();
  }

  private String name(String id) {
    return store.state().node(Id.parse(id)).map(Node::meta).map(meta -> meta.name()).orElse("");
  }

  @Override
  public void close() {
    group.close();
  }
}
