package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.ProgressView;
import dev.skep.cli.Skep;
import dev.skep.cli.client.DaemonClient;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code skep run}, and tasks that are slow to stop, with containers on other hosts than the
 * client's.
 */
class OneOffTasksIT {
  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  private static final String STACK =
      """
      name: shop
      services:
        web:
          image: ${IMAGE}
          hostname: front
          environment: {COLOR: red}
          secrets: [key]
          volumes: ["data:/data"]
          deploy: {placement: {constraints: ["node.hostname == ${NODE}"]}}
        single:
          image: ${IMAGE}
          deploy: {replicas: 0}
          x-skep: {singleton: true}
      secrets: {key: {environment: KEY}}
      volumes: {data: {}}
      """;

  private static final String POLICY =
      """
      apiVersion: skep.dev/v1
      kind: Policy
      metadata: {name: users}
      spec:
        message: Do not run as root, or disable the health check
        schema: {properties: {user: {not: {const: root}}, healthcheck: {not: {}}}}
      """;

  private static final String STUBBORN =
      """
      services:
        app:
          image: ${IMAGE}
          entrypoint: [sh, -c, "trap '' TERM; sleep 3600"]
          stop_grace_period: 10m
      """;

  @TempDir private static Path directory;
  private static RealCluster cluster;
  private static Host client;
  private static Host node;

  @BeforeAll
  static void deploy() throws IOException {
    cluster = CLUSTER.get();
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Host leader = cluster.leader(cluster.host(1));
    node = cluster.otherThan(leader);
    client = cluster.otherThan(leader, node);
    apply(Map.of(), STACK, "--wait").orThrow();
    apply(Map.of(), POLICY).orThrow();
  }

  private static ExecResult apply(Map<String, String> identity, String manifest, String... options)
      throws IOException {
    Path file = Files.writeString(Files.createTempFile(directory, "stack", ".yml"), manifest);
    Map<String, String> variables = new HashMap<>(identity);
    variables.putAll(
        Map.of("IMAGE", cluster.image("skep/web:1"), "NODE", node.name(), "KEY", "s3cret"));
    return skep(
        client,
        variables,
        Stream.concat(Stream.of("apply", "-f", file.toString()), Stream.of(options))
            .toArray(String[]::new));
  }

  private static Map<String, String> deployer(String name, String stacks, int tasks) {
    String token =
        skep(
                client,
                "token",
                "create",
                name,
                "--role=deployer",
                "--stack=" + stacks,
                "--quota=tasks=" + tasks)
            .orThrow()
            .text();
    return Map.of("SKEP_HOST", "https://" + client.address() + ":2377", "SKEP_TOKEN", token);
  }

  private static String[] shell(String service, String script) {
    return new String[] {"run", "--timeout=3m", "--entrypoint=sh", service, "-c", script};
  }

  private static void awaitFile(String name) {
    cluster.await(
        "the file " + name,
        () -> skep(client, "exec", "shop_web", "test", "-e", "/data/" + name).succeeded());
  }

  private static String runningJob() {
    return node.docker("ps", "--filter=name=-run-", "--format={{.Names}}")
        .orThrow()
        .text()
        .split("\\.", 2)[0];
  }

  @AfterEach
  void awaitRemoval() {
    cluster.await(
        "the removal of all one-off tasks",
        () ->
            !skep(client, "service", "ls").stdout().contains("-run-")
                && node.docker("ps", "-aq", "--filter=name=-run-").orThrow().text().isEmpty());
  }

  @Test
  void deployerRunsWithTheSettingsOfTheServiceButWithoutItsNames() {
    String script =
        "echo $COLOR $(cat /run/secrets/key); wget -qO /data/page http://web/ && for name in tasks.web front; do nslookup -type=a $name. | grep -c ^Name; done";

    assertThat(
            skep(client, deployer("shop", "shop", 2), shell("shop_web", script)).orThrow().stdout())
        .isEqualTo("red s3cret\n1\n1\n");
    awaitFile("page");
  }

  @Test
  void forwardsAllDataAndTheExitCode() {
    String input = "0123456789abcde\n".repeat(1 << 16);
    for (String service : List.of("shop_web", "shop_single")) {
      ExecResult result =
          RealCluster.skepWithInput(input, client, shell(service, "cat; echo done >&2; exit 7"));

      assertThat(result.stderr()).endsWith("done\n");
      assertThat(result.exitCode()).isEqualTo(7);
      assertThat(result.stdout().equals(input)).as("%d bytes", result.stdout().length()).isTrue();
    }
  }

  @Test
  void commandNeverSeesTheEndOfItsInputIfTheCliIsKilled() throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "-cp",
                System.getProperty("java.class.path"),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                Skep.class.getName()));
    command.addAll(
        List.of(shell("shop_web", "read line; touch /data/partial; cat; touch /data/imported")));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("SKEP_SOCKET", RealCluster.socket(client).toString());
    Process cli = builder.start();
    String job;
    try {
      cli.getOutputStream().write('\n');
      cli.getOutputStream().flush();
      awaitFile("partial");
      job = runningJob();
    } finally {
      // Process.destroyForcibly would also close the CLI's input.
      cli.toHandle().destroyForcibly();
    }

    cluster.await("the command to be killed", () -> runningJob().isEmpty());
    skep(client, "service", "rm", job);
    assertThat(skep(client, "exec", "shop_web", "ls", "/data").orThrow().stdout())
        .doesNotContain("imported");
  }

  @Test
  void reportsAMissingProgramAndAPolicyViolation() {
    ExecResult missing = skep(client, "run", "--entrypoint=absent", "shop_web");
    assertThat(missing.stderr()).contains("executable file not found");
    assertThat(missing.succeeded()).isFalse();

    assertThat(skep(client, "run", "-u", "root", "shop_web").stderr())
        .contains("Do not run as root");
  }

  @Test
  void terminalIsDetectedAndASignalRemovesTheTask() throws IOException {
    Prerequisites.ensureForTerminals();
    Path pid = directory.resolve("pid");
    Path script =
        Files.writeString(
            directory.resolve("run.sh"),
            "echo $$ >%s; exec %s/bin/java -cp '%s' -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED %s run --socket %s --entrypoint sh shop_web"
                .formatted(
                    pid,
                    System.getProperty("java.home"),
                    System.getProperty("java.class.path"),
                    Skep.class.getName(),
                    RealCluster.socket(client)));
    List<String> tmux =
        List.of("tmux", "-f", "/dev/null", "-S", directory.resolve("tmux").toString());
    Command.of(tmux, "new-session", "-d", "-x", "123", "sh", script.toString()).run().orThrow();
    try {
      Command.of(
              tmux,
              "send-keys",
              "until stty size | grep 123; do sleep 0.1; done; touch /data/resized",
              "Enter")
          .run()
          .orThrow();
      awaitFile("resized");
      String job = runningJob();
      ProcessHandle cli =
          ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).orElseThrow();
      cli.destroy();
      cluster.await("the CLI to exit", () -> !cli.isAlive());

      assertThat(skep(client, "service", "rm", job).stderr()).contains("not found");
    } finally {
      Command.of(tmux, "kill-server").run();
    }
  }

  @Test
  void taskOutlastsAnApplyAndTheLossOfTheLeader() throws IOException {
    CompletableFuture<ExecResult> run =
        CompletableFuture.supplyAsync(
            () ->
                skep(
                    client,
                    shell(
                        "shop_web",
                        "echo once >> /data/began; until [ -e /data/end ]; do sleep 0.2; done; cat /data/began")),
            Thread::startVirtualThread);
    awaitFile("began");
    assertThat(apply(Map.of(), STACK, "--wait").orThrow().stdout()).doesNotContain("-run-");
    skep(client, "wait", "stack", "shop").orThrow();

    String job = runningJob();
    cluster.await(
        "a renewal",
        () ->
            skep(client, "service", "inspect", "--format={{.CreatedAt}}\n{{.UpdatedAt}}", job)
                    .orThrow()
                    .text()
                    .lines()
                    .distinct()
                    .count()
                == 2);

    Host leader = cluster.otherThan(client, node);
    cluster.daemon(leader).kill();
    try {
      cluster.await(
          "a new leader", () -> skep(client, "exec", "shop_web", "touch", "/data/end").succeeded());
      assertThat(run.join().orThrow().stdout()).isEqualTo("once\n");
    } finally {
      cluster.startDaemon(leader);
    }
  }

  @Test
  void stoppingTaskFillsTheQuotaUntilAnAdministratorKillsIt() throws IOException {
    Map<String, String> deployer = deployer("slow", "slow-*", 1);
    assertThat(apply(deployer, STUBBORN.replace("10m", "8760h"), "-s", "slow-1").stderr())
        .contains("at most 10m");
    apply(deployer, STUBBORN, "-s", "slow-1", "--wait").orThrow();
    assertThat(skep(client, "service", "kill", "slow-1_app").stderr())
        .contains("no task of service slow-1_app is stopping");
    skep(client, deployer, "stack", "rm", "slow-1").orThrow();
    assertThat(skep(client, "token", "ls").stdout()).contains("tasks=1/1");
    apply(deployer, STUBBORN.replace("10m", "1s"), "-s", "slow-2").orThrow();

    cluster.await(
        "the warning",
        () -> skep(client, "status").stdout().contains("skep service kill slow-1_app"));
    assertThat(skep(client, "service", "ps", "--no-trunc", "slow-2_app").stdout())
        .contains("count toward the quota");
    assertThat(
            new DaemonClient(RealCluster.socket(client))
                .get("/services/slow-2_app/progress", ProgressView.class)
                .state())
        .isEqualTo(ProgressView.STARTING);
    skep(client, "stack", "rm", "--purge", "slow-1").orThrow();
    skep(client, "service", "kill", "slow-1_app").orThrow();
    skep(client, "wait", "stack", "slow-2").orThrow();
  }
}
