package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.await;
import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.chaos.Event.Heartbeat;
import dev.skep.server.e2e.chaos.Event.Write;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.ProcessSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;

/**
 * Upgrades a cluster that runs the workload from the previous release to this one. The checks of
 * the chaos test apply throughout, and {@link RestartCheck} applies to each restart.
 */
final class Upgrade {
  /** The seed that selects this scenario. */
  static final String NAME = "upgrade";

  /** The start of the description of each restart in the history. */
  static final String INSTALL = "install ";

  /** The services whose tasks change only on request. */
  private static final List<String> SERVICES =
      List.of(
          Workload.DATABASE,
          Workload.LEDGER,
          Workload.WEB,
          Journal.SERVICE,
          "site_web",
          Mount.IMAGE.service,
          Mount.HOST.service);

  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(30);

  private final Workload workload;
  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Path previous;
  private final Path current;
  private final String backup;
  private final String key;
  private final SoftAssertions tasks = new SoftAssertions();

  /** Takes over a workload that runs on the previous of two distributions. */
  Upgrade(Workload workload, Path previous, Path current) {
    this.workload = workload;
    this.cluster = workload.cluster();
    this.recorder = workload.recorder();
    this.previous = previous;
    this.current = current;
    this.backup = workload.shared().resolve("cluster.age").toString();
    this.key = workload.shared().resolve("backup.key").toString();
  }

  /**
   * Returns the distribution of the previous release: the one in {@code PREVIOUS_DIST}, or else a
   * cached or new build.
   */
  static Path extractPreviousRelease(Path directory) {
    String given = System.getenv().getOrDefault("PREVIOUS_DIST", "");
    if (!given.isEmpty()) {
      return Path.of(given).toAbsolutePath();
    }
    Command.of(
            "sh",
            "-ec",
            "release=$(\"$0\"); tar -C \"$1\" -xf \"$release\"/*.tar.gz",
            Repository.resolve("testing/package/previous").toString(),
            directory.toString())
        .run(BUILD_TIMEOUT)
        .orThrow();
    return directory.resolve("skep");
  }

  void run() {
    // The journal's node fails while versions are mixed, when these mounts are not protected yet.
    workload.mounts().deployFirstPart(workload.journal().primary());
    try (Clients _ = new Clients(cluster, recorder, workload.orders())) {
      await("the first row", () -> !recorder.history().all(Write.class).isEmpty());
      recorder.disturb(Workload.FIRST_BACKUP, workload::startBackups);
      workload.suspendBackups(true);
      backUpState();
      cluster.installCli(current);

      // The journal fails over between two releases, under a leader of either one.
      Host leader = cluster.leader();
      Host primary = workload.journal().primary();
      List<Host> early =
          Stream.concat(
                  workload.journal().standby().stream(),
                  cluster.managers().stream()
                      .filter(it -> !it.equals(leader) && !it.equals(primary))
                      .limit(1))
              .distinct()
              .toList();
      early.forEach(host -> install(host, current));
      runMixed();

      cluster.hosts().stream()
          .filter(it -> !early.contains(it))
          .forEach(it -> install(it, current));
      // The journal is a singleton, and its node has not restarted since the failover.
      Host manager = cluster.leader();
      assertThat(cluster.operate("cluster", "version").stdout()).contains("finalizes the upgrade");
      cluster.operate("cluster", "finalize", "--hold").orThrow();
      for (Host host : Stream.of(manager, workload.journal().primary()).distinct().toList()) {
        install(host, previous);
        install(host, current);
      }
      updateMounts();
      finalizeUpgrade(manager);
      workload.mounts().deploy();
      useFeatures();
      updateMounts();
      workload.collectRuns();
      workload.orders().collect();
    }
    restoreState();
    tasks.assertAll();
  }

  private void backUpState() {
    String recipient = cluster.skep("backup", "keygen", "--output", key).orThrow().text();
    cluster.operate("cluster", "backup", "--recipient", recipient, "--output", backup).orThrow();
  }

  /** Restarts a daemon, and waits until the cluster has been healthy for a while. */
  private void install(Host host, Path release) {
    recover(Duration.ZERO);
    List<String> before = containers();
    recorder.disturb(
        "%s%s release on %s"
            .formatted(INSTALL, release.equals(current) ? "this" : "the previous", host),
        () -> {
          Instant start = Instant.now();
          cluster.install(host, release);
          recorder.note(
              "the restart took %d ms"
                  .formatted(Duration.between(start, Instant.now()).toMillis()));
          await(
              "a round after the restart",
              () -> workload.journal().hasRoundAfter(start) || retryLater());
          recover(Duration.ofSeconds(10));
        });
    tasks.assertThat(containers()).as("the tasks after the restart of %s", host).isEqualTo(before);
  }

  private List<String> containers() {
    return cluster.hosts().stream()
        .flatMap(
            host -> docker(host, "ps", "--format={{.Names}} {{.ID}}").orThrow().stdout().lines())
        .filter(line -> SERVICES.stream().anyMatch(service -> line.startsWith(service + ".")))
        .sorted()
        .toList();
  }

  private void runMixed() {
    recorder.disturb(
        "election",
        () -> {
          Host leader = cluster.leader();
          cluster.daemon(leader).kill();
          cluster.startDaemon(leader);
        });
    recover(Duration.ZERO);
    recorder.disturb("failover", () -> Standbys.failOver(workload));
    useFeatures();
  }

  /** Deploys a stack, a commit and a pushed image, and tests a new snapshot of each volume. */
  private void useFeatures() {
    recover(Duration.ZERO);
    recorder.disturb(
        "deployments and a backup",
        () -> {
          workload.commit(false);
          cluster.operate("apply", "-f", workload.writeStack(false).toString(), "--wait").orThrow();
          cluster.operate("git", "sync", Workload.SOURCE).orThrow();
          assertThat(workload.pushes().newImage().run(cluster.availableManager(), _ -> {}))
              .isEmpty();
          cluster.operate("backup", "run", "--wait", Workload.BACKUP).orThrow();
        });
    recover(Duration.ZERO);
    workload.journal().readCopies();
    workload.backups().testNewSnapshots();
    workload.pushes().testNewImages();
  }

  /** The first update replaces containers that the previous release has created. */
  private void updateMounts() {
    recorder.disturb(
        "update of the mounts", () -> assertThat(workload.mounts().update("--wait")).isTrue());
    recover(Duration.ZERO);
    workload.mounts().read();
  }

  private void finalizeUpgrade(Host host) {
    assertThat(cluster.operate("cluster", "version").stdout()).contains("is held");
    assertThat(workload.deployNewFeatures().stderr()).contains("skep cluster finalize");
    cluster.operate("cluster", "finalize").orThrow();
    workload.deployNewFeatures().orThrow();
    workload.deployMonitoring();
    await("the first heartbeat", () -> !recorder.history().all(Heartbeat.class).isEmpty());
    await(
        "the floating address",
        () -> !cluster.bed().holders(cluster.floatingAddress()).isEmpty() || retryLater());

    // The installer runs this check before a downgrade.
    ExecResult check =
        host.exec(
            previous.resolve("bin/skepd").toString(),
            "--validate",
            "--data-dir=" + host.disk().resolve("skep"));
    assertThat(check.succeeded()).isFalse();
    assertThat(check.stderr()).contains("feature level");
  }

  /** Restores on the worker, which has no manager's ports. Its tasks are only simulated. */
  private void restoreState() {
    Host host = cluster.hosts().getLast();
    String socket = "--socket=" + host.directory().resolve("restored/skep.sock");
    String skep = current.resolve("bin/skep").toString();
    HostProcess daemon =
        host.start(
            ProcessSpec.of(
                "restored",
                current.resolve("bin/skepd").toString(),
                "--runtime=simulated",
                "--data-dir=" + host.directory().resolve("restored/data"),
                socket));
    await("the second daemon", () -> host.exec(skep, socket, "info").succeeded() || retryLater());
    host.exec(
            List.of(
                skep,
                socket,
                "cluster",
                "restore",
                "--force",
                "--identity",
                key,
                "--advertise-addr",
                host.address(),
                backup),
            ChaosCluster.TIMEOUT)
        .orThrow();
    assertThat(host.exec(skep, socket, "service", "ls").orThrow().stdout()).contains(SERVICES);
    assertThat(host.exec(skep, socket, "volume", "ls").orThrow().stdout())
        .contains(Workload.VOLUME, Journal.VOLUME);
    daemon.kill();
    recorder.note("this release has restored the backup of the previous one");
  }

  private void recover(Duration healthyFor) {
    if (!new Recovery(workload).await(healthyFor)) {
      throw new AssertionError("the cluster has not recovered");
    }
  }
}
