package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.server.InProcessCli;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Manages a whole cluster from a directory of manifests, using real skepd processes with the
 * simulated runtime.
 */
class ManifestDirectoryIT {
  private static final String HEADER = "apiVersion: skep.dev/v1\nkind: ";

  private static final String MEMORY_POLICY =
      """
      metadata: {name: memory}
      spec:
        message: Set a memory limit
        schema:
          properties:
            deploy:
              properties:
                resources:
                  properties:
                    limits: {required: [memory]}
      """;

  private final Path files;
  private final Path git;
  private final SkepdProcess manager;
  private final SkepdProcess worker;
  private ExecResult lastResult = new ExecResult(List.of(), 0, "", "");

  ManifestDirectoryIT(@TempDir Path files) throws IOException {
    this.files = files;
    git = files.resolve("git");
    Files.createDirectories(git.resolve("stacks"));
    manager = SkepdProcess.launch(files.resolve("a"));
    worker = SkepdProcess.launch(files.resolve("b"));
  }

  @BeforeEach
  void startCluster() {
    eventually().until(() -> manager.isReady() && worker.isReady());
    manager.init();
    worker.join(manager, "worker");
    eventually().until(() -> manager.countNodes("ready") == 2);
  }

  @AfterEach
  void close() throws InterruptedException {
    worker.close();
    manager.close();
  }

  @Test
  void clusterConvergesToAppliedManifestDirectory() throws IOException {
    String first = manager.info().nodeId();
    String second = worker.info().nodeId();
    write(
        "cluster.yml",
        HEADER + "Cluster\nmetadata: {name: default}\nspec: {taskHistoryLimit: 2}\n");
    write("nodes.yml", node(first, "zone: a") + "---\n" + node(second, "zone: b"));
    write(
        "objects.yml",
        HEADER
            + "Network\nmetadata: {name: shared}\nspec: {attachable: true}\n---\n"
            + HEADER
            + "Secret\nmetadata: {name: key}\nspec: {file: key.txt}\n---\n"
            + HEADER
            + "Config\nmetadata: {name: motd}\nspec: {content: hello}\n");
    write("key.txt", "hunter2");
    write("stacks/east.yml", stack("east", "zone == a", 2));
    write("stacks/west.yml", stack("west", "zone == b", 3));

    assertThat(skep("apply", "-R", "-f", "git", "--set", "all", "--wait")).as(err()).isZero();

    assertThat(manager.runningTasks()).isEqualTo(5);
    assertThat(label(first)).isEqualTo("a");
    assertThat(manager.api.get("/cluster", ClusterView.class).taskHistoryLimit()).isEqualTo(2);
    assertThat(manager.api.get("/sets/all", ApplySetView.class).members()).hasSize(8);

    assertThat(skep("apply", "-R", "-f", "git", "--set", "all")).isZero();
    assertThat(out()).doesNotContain("Creating").doesNotContain("Updating");

    write("nodes.yml", node(first, "zone: a, disk: ssd") + "---\n" + node(second, "zone: b"));
    assertThat(skep("diff", "-R", "-f", "git", "--set", "all")).as(err()).isEqualTo(1);
    assertThat(out().lines().skip(1))
        .containsExactly(
            "    labels.disk: (not set) → ssd", "Apply set all: 1 to change in place.");

    write("stacks/west.yml", stack("west", "zone == b", 3).replace("image", "imgae"));
    assertThat(skep("apply", "-R", "-f", "git", "--set", "all")).isEqualTo(1);
    assertThat(err()).contains("git/stacks/west.yml:").contains("unknown key 'imgae'");
    assertThat(node(first).labels()).doesNotContainKey("disk");

    write("stacks/west.yml", stack("west", "zone == b", 3));
    write("policy.yml", HEADER + "Policy\n" + MEMORY_POLICY);
    assertThat(skep("apply", "-R", "-f", "git", "--set", "all")).as(err()).isZero();
    assertThat(err()).contains("service east_web violates policy memory: Set a memory limit");
    write("stacks/north.yml", stack("north", "zone == a", 1));
    assertThat(skep("apply", "-R", "-f", "git", "--set", "all")).isEqualTo(1);
    assertThat(err()).contains("git/stacks/north.yml:10:7: ").contains("limits.memory is missing");
    Files.delete(git.resolve("stacks/north.yml"));

    Files.delete(git.resolve("stacks/west.yml"));
    assertThat(skep("apply", "-R", "-f", "git", "--set", "all", "--prune")).as(err()).isZero();
    assertThat(node(first).labels()).containsEntry("disk", "ssd");
    eventually().until(() -> manager.runningTasks() == 2);

    assertThat(skep("delete", "-R", "-f", "git", "--set", "all")).as(err()).isZero();
    eventually()
        .until(() ->
            manager.api.get("/sets").items().isEmpty()
                && manager.api.get("/secrets").items().isEmpty()
                && manager.api.get("/services").items().isEmpty());
    assertThat(node(first).labels()).isEmpty();
    assertThat(manager.log()).doesNotContain("ERROR").doesNotContain("hunter2");
  }

  private static String node(String id, String labels) {
    return HEADER + "Node\nmetadata: {name: " + id + ", labels: {" + labels + "}}\n";
  }

  private static String stack(String name, String constraint, int replicas) {
    return HEADER
        + "Stack\nmetadata: {name: "
        + name
        + "}\n"
        + """
        spec:
          services:
            web:
              image: web:1
              secrets: [key]
              configs: [motd]
              deploy:
                replicas: %d
                update_config: {monitor: 100ms}
                placement: {constraints: [node.labels.%s]}
          secrets: {key: {external: true}}
          configs: {motd: {external: true}}
        """
            .formatted(replicas, constraint);
  }

  private NodeView node(String id) {
    return manager.nodes().stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
  }

  private String label(String node) {
    return node(node).labels().getOrDefault("zone", "");
  }

  private void write(String file, String text) throws IOException {
    Files.writeString(git.resolve(file), text);
  }

  private int skep(String... arguments) {
    lastResult =
        new InProcessCli(files, Map.of("SKEP_SOCKET", manager.socket.toString())).run(arguments);
    return lastResult.exitCode();
  }

  private String out() {
    return lastResult.stdout();
  }

  private String err() {
    return lastResult.stderr();
  }

  private static ConditionFactory eventually() {
    return await()
        .ignoreExceptions()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(50));
  }
}
