package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.util.AtomicFile;
import dev.skep.server.DiskScan;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import dev.skep.testbed.process.ExecResult;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills a real daemon that runs a workload, and scans its data directory and its log. */
class LockedDiskIT {
  private static final String SECRET = "k7Qx2mVb9ZpL4wRt8NcY";
  private static final String CONFIG = "H3sJ6dFg1AeU5oXi0TyB";
  private static final String VARIABLE = "Wn8Cq4Ml2Kz6Pv0Gr9Ds";
  private static final String PASSWORD = "b5Ej7Yh1Of3Su9Ia6Lx2";
  private static final String STACK =
      """
      services:
        web: {image: "reg:5000/a:1", secrets: [s], configs: [c], environment: {A: %s}}
      secrets:
        s: {file: secret.txt}
      configs:
        c: {content: %s}
      """
          .formatted(VARIABLE, CONFIG);

  private final Path directory;
  private final InProcessCli cli;

  LockedDiskIT(@TempDir Path directory) {
    this.directory = directory;
    this.cli =
        new InProcessCli(directory, Map.of("SKEP_SOCKET", directory.resolve("s").toString()));
  }

  @Test
  void onlyEnvironmentValuesRemainReadable() throws IOException {
    try (SkepdProcess daemon = SkepdProcess.launch(directory)) {
      eventually().until(daemon::isReady);
      daemon.init();
      DiskScan scan = deployWorkload(daemon);
      assertThat(scan.findIn(directory))
          .as("without autolock")
          .contains("cluster key in data/member/cluster.key", "node key in data/member/node.pem");

      skep("", "swarm update --autolock").orThrow();
      String oldKey = skep("", "swarm unlock-key -q").text();
      String key = skep("", "swarm unlock-key --rotate -q").text();
      daemon.kill();
      scan.secret("old unlock key", oldKey).secret("unlock key", key);
      assertOnlyVariableIsReadable(scan);

      daemon.restart();
      eventually().until(daemon::isReady);
      assertThat(skep("", "info").stdout()).contains("Swarm: locked");
      assertThat(skep("", "service ls").stderr()).contains("use \"skep swarm unlock\"");
      assertThat(skep("foo", "swarm unlock").stderr()).contains("invalid key string");
      assertThat(skep(oldKey, "swarm unlock").stderr()).contains("invalid key provided");
      skep(key + "\n", "swarm unlock").orThrow();
      eventually().ignoreExceptions().until(() -> daemon.runningTasks() == 1);
      daemon.kill();
      assertOnlyVariableIsReadable(scan);
    }
  }

  private DiskScan deployWorkload(SkepdProcess daemon) throws IOException {
    skep(PASSWORD, "registry login -u ann --password-stdin reg:5000").orThrow();
    Path project = Files.createDirectories(directory.resolve("project"));
    Files.writeString(project.resolve("secret.txt"), SECRET);
    Files.writeString(project.resolve("stack.yml"), STACK);
    skep("", "apply -s shop -f project/stack.yml").orThrow();
    AtomicFile.deleteTree(project);
    MemberFiles files = new MemberFiles(daemon.data());
    eventually().until(() -> daemon.runningTasks() == 1);
    eventually()
        .ignoreExceptions()
        .until(() ->
            Files.readString(files.assignments(), StandardCharsets.ISO_8859_1).contains(VARIABLE));
    return new DiskScan()
        .secret("secret", SECRET)
        .secret("config", CONFIG)
        .secret("variable", VARIABLE)
        .secret("registry password", PASSWORD)
        .secret("cluster key", files.clusterKey().secret().toArray())
        .secret("node key", files.credentials().key())
        .secret("worker token", SwarmJoinToken.parse(daemon.token("worker")).secret())
        .secret("manager token", SwarmJoinToken.parse(daemon.token("manager")).secret());
  }

  private void assertOnlyVariableIsReadable(DiskScan scan) throws IOException {
    // Finding the variable shows that the scan can see into the Raft log and the agent's cache.
    assertThat(scan.findIn(directory))
        .allMatch(found -> found.startsWith("variable in data/member/"))
        .anyMatch(found -> found.contains("member/store/"))
        .anyMatch(found -> found.endsWith("member/assignments"));
  }

  private ExecResult skep(String input, String command) {
    return cli.run(
        new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), command.split(" "));
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofMinutes(2));
  }
}
