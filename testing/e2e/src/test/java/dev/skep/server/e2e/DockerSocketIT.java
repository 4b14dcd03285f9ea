package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests tasks that mount the Docker socket, on a manager and a worker with different engines. */
@Tag("scenario")
class DockerSocketIT {
  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(2, Engines.MIXED);

  @TempDir static Path files;

  private static RealCluster cluster;
  private static Host manager;
  private static Host worker;

  @BeforeAll
  static void demoteSecondHost() throws IOException {
    Prerequisites.ensureForTutorial();
    cluster = CLUSTER.get();
    manager = cluster.host(1);
    worker = cluster.host(2);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    skep(manager, "node", "demote", worker.name()).orThrow();
    cluster.await(
        "the demotion", () -> skep(worker, "node", "ls").stderr().contains("not a swarm manager"));
  }

  @Test
  void taskHasTheRightsOfItsNodeAlsoAfterSkepdRestarts() throws IOException {
    Path stack =
        Files.writeString(
            files.resolve("tool.yml"),
            """
            services:
              probe:
                image: %s
                read_only: true
                volumes: ["/run/docker.sock:/api/docker.sock:ro"]
                deploy: {mode: global}
            """
                .formatted(cluster.image("skep/pause:1")));
    skep(manager, "apply", "-f", stack.toString(), "-s", "tool", "--wait").orThrow();
    assertThat(skep(manager, "service", "inspect", "tool_probe").stdout())
        .contains("/run/docker.sock")
        .doesNotContain("tasks.sock");

    for (Host host : List.of(manager, worker)) {
      String container = containers(host, "tool_probe").getFirst();
      for (int restarts = 0; restarts <= 2; restarts++) {
        if (restarts > 0) {
          cluster.daemon(host).kill();
          cluster.startDaemon(host);
        }
        String expected = host == manager ? "tool_probe" : "not a swarm manager";
        cluster.await(
            expected, () -> dockerInTask(host, container, "service ls").contains(expected));
        assertThat(dockerInTask(host, container, "ps")).contains("tool_probe");
      }
      assertThat(
              host.docker("exec", container, "grep", "docker.sock", "/proc/mounts")
                  .stdout()
                  .lines())
          .singleElement()
          .asString()
          .contains(" ro,");
    }
  }

  /** Runs the docker CLI against the socket that a container has, and returns all of its output. */
  private static String dockerInTask(Host host, String container, String arguments) {
    String pid =
        host.docker("inspect", "-f", "{{.State.Pid}}", container).orThrow().stdout().strip();
    ExecResult result =
        host.exec(
            "sh",
            "-c",
            "docker -H unix:///proc/%s/root/api/docker.sock %s".formatted(pid, arguments));
    return result.stdout() + result.stderr();
  }

  @Test
  void traefikFollowsAnUpdateAfterSkepdRestarts() throws IOException {
    Path traefik = Prerequisites.traefik().toRealPath();
    Path archive = files.resolve("traefik.tar");
    // The executable needs no libraries, but it does need the dynamic loader.
    manager
        .exec(
            "sh",
            "-c",
            "cd / && tar -chf %s lib*/ld-linux* -C %s traefik"
                .formatted(archive, traefik.resolveSibling("")))
        .orThrow();
    manager
        .docker(
            "import", "--change", "ENTRYPOINT [\"/traefik\"]", archive.toString(), "traefik:v3.7")
        .orThrow();
    String stack = Repository.resolve("examples/traefik/stack.yml").toRealPath().toString();

    skep(
            manager,
            Map.of("WHOAMI_IMAGE", cluster.image("skep/web:1")),
            "apply",
            "-f",
            stack,
            "--wait")
        .orThrow();
    cluster.await("a route to the service", () -> statusOf("old.test").equals("200"));
    List<String> proxy = containers(manager, "traefik_proxy");

    cluster.daemon(manager).kill();
    cluster.startDaemon(manager);
    cluster.await("the manager", () -> RealCluster.countNodes(manager, "Ready") == 2);
    skep(
            manager,
            "service",
            "update",
            "--image",
            cluster.image("skep/web:2"),
            "--label-add",
            "traefik.http.routers.whoami.rule=Host(`new.test`)",
            "traefik_whoami")
        .orThrow();

    cluster.await("the old route to be removed", () -> statusOf("old.test").equals("404"));
    assertThat(statusOf("new.test")).isEqualTo("200");
    assertThat(containers(manager, "traefik_proxy")).isEqualTo(proxy);
  }

  /** Returns the HTTP status of a request for a virtual host through the published port. */
  private static String statusOf(String virtualHost) {
    return worker
        .exec(
            "curl",
            "-s",
            "--noproxy",
            "*",
            "-m",
            "2",
            "-o",
            "/dev/null",
            "-w",
            "%{http_code}",
            "-H",
            "Host: " + virtualHost,
            "http://" + manager.address())
        .stdout();
  }
}
