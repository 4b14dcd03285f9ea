package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.Deployment;
import dev.skep.server.e2e.chaos.Event.Drill;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The situations that {@link AlertCheck} needs, and that random faults rarely cause. Each begins in
 * a healthy cluster without open alerts, so it is the cause of all messages until its end.
 */
final class Drills {
  /** Longer than an outage may go unreported, and than the interval of the workload's backup. */
  private static final Duration DURATION = AlertCheck.MAX_SILENT_OUTAGE.plusSeconds(15);

  private final Workload workload;
  private final ChaosCluster cluster;
  private final Recorder recorder;

  Drills(Workload workload) {
    this.workload = workload;
    this.cluster = workload.cluster();
    this.recorder = workload.recorder();
  }

  /**
   * Runs all drills, and returns whether the cluster has recovered.
   *
   * @param seed selects the node to lose: the database's, the journal's, or the leader
   */
  boolean run(long seed) {
    workload.receiver().awaitResolutions();
    if (!runFault(Drill.Kind.BAD_RELEASE, "route " + Workload.SITE_ROUTE, this::deployBadRelease)) {
      return false;
    }
    List<Host> hosts =
        List.of(workload.databaseHost(), workload.journal().primary(), cluster.leader());
    recorder.note("the database's node, the journal's primary, and the leader are " + hosts);
    Host host = hosts.get(Math.floorMod(seed, hosts.size()));
    if (!runFault(Drill.Kind.NODE_LOSS, "node " + host.name(), () -> loseNode(host))) {
      return false;
    }
    // The quiet period is last, so that it also detects a late message about the node.
    Instant start = Instant.now();
    recorder.note("quiet period");
    workload.journal().readCopies();
    sleep(DURATION);
    recorder.add(new Drill(start, Instant.now(), Drill.Kind.QUIET_PERIOD, ""));
    return true;
  }

  private boolean runFault(Drill.Kind kind, String object, Runnable fault) {
    Instant start = Instant.now();
    recorder.disturb("%s (%s)".formatted(kind.label, object), fault);
    cluster.hosts().forEach(cluster::requireDaemon);
    boolean recovered = new Recovery(workload).await(Duration.ZERO);
    if (recovered) {
      workload.receiver().awaitResolutions();
    }
    recorder.add(new Drill(start, Instant.now(), kind, object));
    return recovered;
  }

  private void deployBadRelease() {
    Instant pushed = Instant.now();
    workload.commitBadRelease();
    // The check reports a release that has caused no outage.
    var _ = Wait.until(ChaosCluster.TIMEOUT, () -> hasLongOutageAfter(pushed) || retryLater());
    Instant start = Instant.now();
    boolean healthy = cluster.operate("wait", "stack", Workload.SOURCE, "--timeout=3s").succeeded();
    recorder.add(new Deployment(start, "skep wait stack", true, healthy));
    cluster.operate("route", "ls");
    workload.commit(false);
    cluster.operate("git", "sync", Workload.SOURCE, "--timeout=2m");
  }

  private boolean hasLongOutageAfter(Instant time) {
    return Outage.longerThan(DURATION, recorder.history()).stream()
        .anyMatch(outage -> outage.start().isAfter(time));
  }

  private void loseNode(Host host) {
    host.killHard();
    sleep(DURATION);
    cluster.boot(host);
  }
}
