package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reboots the hosts of a cluster with three managers and a worker, and restarts skepd, under load.
 */
@Tag("scenario")
class NodeRebootIT {
  private static final int WORKER = 4;

  /** Sends requests through the given nodes without retries. */
  private static final String LOAD =
      """
      for node in %s; do
        until [ -e stop ]; do curl -fsS -m 10 node-$node:8080 >> responses 2>> failures || true; sleep 0.05; done &
      done
      wait
      """;

  private static SshTestBed hosts;

  @BeforeAll
  static void start(@TempDir Path directory) {
    hosts = new SshTestBed(directory, WORKER);
    run(SshTestBed.CREATE);
    // On a busy machine, a node can miss the three heartbeats that are allowed by default.
    run(
        "echo '{apiVersion: skep.dev/v1, kind: Cluster, metadata: {name: default}, spec: {missedHeartbeats: 12}}' | skep apply -f -");
    run("skep node add --release release ann@node-" + WORKER);
    hosts.deployApplication();
    run("skep service scale app_web=4");
  }

  @AfterAll
  static void stop() {
    hosts.close();
  }

  @Test
  void rebootOfWorkerFailsNoRequest() {
    reboot(WORKER);
  }

  @Test
  void rebootOfLeaderFailsNoRequest() {
    String leader = run("skep node ls --format '{{.ManagerStatus}} {{.Hostname}}' | grep Leader");
    reboot(Integer.parseInt(leader.substring("Leader node-".length())));
  }

  @Test
  void rebootHandsAVolumeOverToItsStandby() {
    run(
        """
        cat > db.yml <<'END'
        name: db
        services:
          db:
            image: busybox:1.37-musl
            entrypoint: [sh, -c, 'trap "echo stopped >> /data/log; exit" TERM; echo started >> /data/log; sleep 9999 & wait']
            volumes: ["data:/data"]
            x-skep: {standby: {every: 1h}}
            deploy: {placement: {constraints: ["node.hostname != node-1", "node.hostname != node-2"]}}
        volumes: {data: {}}
        END
        skep apply -f db.yml; skep wait volume db_data
        """);
    String locate = "skep service ps --filter desired-state=running --format '{{.Node}}' db_db";
    String primary = run(locate);

    hosts.reboot(Integer.parseInt(primary.substring("node-".length())));
    run("skep wait node; skep wait service db_db");

    assertThat(run(locate)).isNotEqualTo(primary);
    assertThat(run("skep exec db_db cat /data/log").lines())
        .containsExactly("started", "stopped", "started");
    run("skep wait volume db_data; skep stack rm db");
  }

  @Test
  void slowRestartOfDaemonKeepsItsTasks() {
    spreadTasksTo(WORKER);
    String before = hosts.root(WORKER, "docker ps -q");

    // The start takes twice as long as the grace period for an unplanned restart. As during an
    // upgrade, the daemon cannot use the runtime's helper for child processes.
    hosts.root(WORKER, "chmod -x /usr/lib/skep/runtime/lib/jspawnhelper");
    assertNoRequestFails(
        WORKER,
        () ->
            hosts.root(
                WORKER,
                """
                mkdir -p /run/systemd/system/skepd.service.d; cd /run/systemd/system/skepd.service.d
                printf '[Service]\\nExecStartPre=sleep 30\\n' > slow.conf
                systemctl daemon-reload; systemctl restart skepd; rm slow.conf; systemctl daemon-reload
                """));

    assertThat(hosts.root(WORKER, "docker ps -q")).isEqualTo(before);
    assertThat(run("skep describe node node-" + WORKER)).contains("restarting as planned");
  }

  private static void reboot(int node) {
    spreadTasksTo(node);

    assertNoRequestFails(node, () -> hosts.reboot(node));

    assertThat(run("skep describe node node-" + node))
        .contains("host is shutting down", "host has shut down");
    assertThat(run("skep service ps app_web")).doesNotContain("Failed", "Complete");
    assertThat(run("skep node ls --format '{{.Status}} {{.Availability}}'").lines())
        .containsOnly("Ready Active");
  }

  private static void spreadTasksTo(int node) {
    run("skep service rebalance app_web; skep wait service app_web");
    assertThat(hosts.root(node, "docker ps")).contains("app_web");
  }

  /** Sends requests through all other nodes until the cluster has recovered from a disruption. */
  private static void assertNoRequestFails(int node, Runnable disruption) {
    String others =
        IntStream.rangeClosed(1, WORKER)
            .filter(other -> other != node)
            .mapToObj(String::valueOf)
            .collect(Collectors.joining(" "));
    run("rm -f stop; : > responses; : > failures");
    CompletableFuture<ExecResult> load = hosts.startLoad(LOAD.formatted(others));
    try {
      run("until [ -s responses ] || [ -s failures ]; do sleep 0.1; done");
      disruption.run();
      run("skep wait node; skep wait service app_web");
    } finally {
      run("touch stop");
      load.join().orThrow();
    }
    assertThat(run("head failures")).isEmpty();
    assertThat(run("sort -u responses")).isEqualTo("hello");
  }

  private static String run(String script) {
    ExecResult result = hosts.ann(script);
    System.out.print("$ " + script + "\n" + result.stdout());
    return result.orThrow().stdout().strip();
  }
}
