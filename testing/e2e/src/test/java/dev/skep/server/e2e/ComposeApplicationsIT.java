package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.Tree;
import dev.skep.server.InProcessCli;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deploys each application to three hosts from a client outside the cluster, unchanged or after the
 * one edit that the error shows. The applications' health checks test their variables, files, and
 * connections.
 */
@Tag("scenario")
class ComposeApplicationsIT {
  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED_29);

  private static RealCluster cluster;
  private static String token;

  @BeforeAll
  static void createToken() throws IOException {
    cluster = CLUSTER.get();
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    token =
        RealCluster.skep(cluster.host(1), "token", "create", "laptop", "--role", "admin")
            .orThrow()
            .text();
  }

  @Test
  void allRunFromARemoteContext(@TempDir Path directory) throws IOException {
    List<ComposeProject> projects = new ArrayList<>();
    for (String name : ComposeProject.applications()) {
      Path parent = Files.createDirectory(directory.resolve(name));
      ComposeProject project = ComposeProject.copy("applications/" + name, parent, cluster);
      deploy(project);
      projects.add(project);
    }

    assertThat(projects).hasSize(10).allSatisfy(ComposeApplicationsIT::assertRunning);
    for (Host host : cluster.bed().hosts()) {
      // The test hosts can read the client's files, which real nodes cannot.
      assertThat(host.docker("ps", "--no-trunc", "--format={{.ID}} {{.Mounts}}").orThrow().text())
          .isNotEmpty()
          .doesNotContain(directory.toString());
    }
  }

  private static void deploy(ComposeProject project) throws IOException {
    InProcessCli laptop = connect(project);
    if (!project.edits().isEmpty()) {
      ExecResult rejected = laptop.run(project.apply());
      assertThat(rejected.exitCode()).isOne();
      assertThat(rejected.stderr()).containsOnlyOnce("error: ");
      project.edits().stream()
          .flatMap(edit -> edit.added().lines())
          .map(String::strip)
          .forEach(line -> assertThat(rejected.stderr()).contains("'" + line + "'"));
      project.edit();
    }

    placePrivilegedServices(project);
    ExecResult applied = laptop.run(project.apply()).orThrow();

    assertThat(applied.stderr()).doesNotContain("warning: ");
  }

  /**
   * Docker Engine 20.10 cannot start a privileged container if the engine itself lacks a
   * capability, as it does in many sandboxes. Only node-2 has a newer engine.
   */
  private static void placePrivilegedServices(ComposeProject project) throws IOException {
    String services =
        project.services().entrySet().stream()
            .filter(service -> service.getValue().at("privileged").isPresent())
            .map(service ->
                "  %s: {deploy: {placement: {constraints: [node.hostname == node-2]}}}\n"
                    .formatted(service.getKey()))
            .collect(Collectors.joining());
    if (!services.isEmpty()) {
      Path override = project.directory().resolve("compose.override.yml");
      Files.writeString(override, "services:\n" + services, StandardOpenOption.CREATE_NEW);
    }
  }

  private static void assertRunning(ComposeProject project) {
    new InProcessCli(project.directory(), project.variables())
        .run(project.apply("--wait"))
        .orThrow();
    for (Host host : cluster.bed().hosts()) {
      project.services().values().stream()
          .flatMap(service -> service.at("ports").items().stream())
          .filter(port -> port.at("protocol").text().equals("tcp"))
          .forEach(port -> assertPublished(host, port));
    }
  }

  private static InProcessCli connect(ComposeProject project) {
    InProcessCli laptop = new InProcessCli(project.directory(), project.variables());
    laptop
        .run(
            new ByteArrayInputStream(token.getBytes(StandardCharsets.UTF_8)),
            "context",
            "create",
            "production",
            "--host=https://" + cluster.host(1).address(),
            "--token-stdin")
        .orThrow();
    laptop.run("context", "use", "production").orThrow();
    return laptop;
  }

  /** Checks that a port responds on a host, and to remote clients only if it has no address. */
  private static void assertPublished(Host host, Tree port) {
    String path = ":" + port.at("published").text() + "/healthz";
    cluster.await(
        host + path, () -> host.exec(ContainerObserver.wget("127.0.0.1" + path)).succeeded());
    assertThat(Command.of(ContainerObserver.wget(host.address() + path)).run().succeeded())
        .as("%s%s responds to remote clients", host, path)
        .isEqualTo(!port.at("host_ip").isPresent());
  }
}
